/** The answer to `INFO` reveals the real computer: its system, paths and memory. Only the fields that are the same everywhere are kept. */

const SECTIONS =
  'Server|Clients|Memory|Persistence|Stats|Replication|CPU|Modules|Commandstats|Errorstats|Latencystats|Cluster|Keyspace|Threads';
const START = new RegExp(String.raw`([$=])(\d{1,9})\r\n(?=(?:txt:)?# (?:${SECTIONS})\r\n)`, 'g');
const LINE = /^(|(txt:)?# [A-Z][\w ]*|[\w|.-]+:[^\r\n]*)$/;
const KEPT = new RegExp(
  String.raw`^((txt:)?#|$|(db\d+|(redis|valkey)_version|\w+_mode|server_name|run_id|tcp_port|uptime_in_\w+|hz|\w+_clients|maxclients|` +
    String.raw`maxmemory(_policy)?|loading|(aof|rdb)_(enabled|changes_since_last_save|\w+_in_progress|\w+_status)|lazyfree\w+|` +
    String.raw`total_(connections_received|commands_processed)|\w+_keys|keyspace_\w+|role|connected_slaves|cluster_enabled):)`,
);

export function withoutMachine(data: string): string {
  if (!data.includes('# ')) return data;
  let [result, at] = ['', 0];
  for (const { 0: head, 1: mark, 2: length, index } of data.matchAll(START)) {
    const start = index + head.length;
    const end = start + Number(length);
    const lines = data.slice(start, end).split('\r\n');
    if (index < at || !data.startsWith('\r\n\r\n', end - 2) || !lines.every((line) => LINE.test(line)))
      continue;
    const text = lines.filter((line) => KEPT.test(line)).join('\r\n');
    result += `${data.slice(at, index)}${mark}${text.length}\r\n${text}`;
    at = end;
  }
  return result + data.slice(at);
}
