/** Mistakes in separated values: how they are compared, written, evicted, removed, read and sent. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('values');

const REFERENCE = 'core/partition/value-reference.ts';
const HISTORY = 'core/partition/mvcc/key-history.ts';
const WRITER = 'core/actors/background-writer/value-writer.ts';
const READING = 'core/actors/background-writer/value-reading.ts';
const JOURNAL = 'core/actors/background-writer/journal.ts';
const SENDING = 'core/actors/background-writer/snapshot-sending.ts';
const RECEIVING = 'core/actors/background-writer/snapshot-receiving.ts';

export const VALUES: readonly Bug[] = [
  bug(
    'value-by-length',
    'a separated value equals any other of its length',
    edit(
      REFERENCE,
      '  return value !== null && isValueOf(kept, value);',
      '  return value !== null && kept.bytes === value.length;',
    ),
  ),
  bug(
    'value-apart-differs',
    'a separated value equals no other',
    edit(
      REFERENCE,
      '  return value !== null && isValueOf(kept, value);',
      '  return value === null && isValueOf(kept, new Uint8Array(0));',
    ),
  ),
  bug(
    'value-not-checked',
    'what the disk gives for a value is not held against its digest',
    edit(
      READING,
      "if (value?.type !== 'Value' || !isRecordOf(reference, value.bytes)) {",
      "if (value?.type !== 'Value') {",
    ),
  ),
  bug(
    'value-evicted-before-durable',
    'memory lets go of a value when its write is asked for',
    edit(
      'core/node/close.ts',
      '    store.writing = fifoPush(store.writing, { write: turn.write, places: writer.valuesWritten });\n',
      '    store.writing = fifoPush(store.writing, { write: 0 as never, places: writer.valuesWritten });\n    valuesDurable(writer, turn.durableWrite);\n    evictValues(turn, writer);\n',
    ),
    edit('core/node/close.ts', 'evictValues, flushValues }', 'evictValues, flushValues, valuesDurable }'),
  ),
  bug(
    'value-never-written',
    'a snapshot refers to values of which no record was written',
    edit(
      'core/actors/background-writer/checkpoint.ts',
      '  for (const index of unwritten) writeValue(turn, own, group, index);\n',
      '',
    ),
  ),
  under(
    'cold-values',
    bug(
      'value-of-image-lost',
      'a value that is overwritten while a snapshot with it is being written is never written',
      edit(
        'core/actors/background-writer/value-writer.ts',
        'const isInImage = own.writing.some((each) => each.group === group && mayReferTo(each.state, index));',
        'const isInImage = false as boolean;',
      ),
    ),
  ),
  bug(
    'value-dropped-at-once',
    'the record of a value goes when it is overwritten, though the snapshot on the disk refers to it',
    edit(WRITER, 'const taken = raft.snapshot?.index ?? 0;', 'const taken = Number.MAX_SAFE_INTEGER;'),
  ),
  under(
    'cold-values',
    bug(
      'value-dropped-under-read',
      'the record of a value goes while a read waits for it',
      edit(
        WRITER,
        "if (wait.type === 'Read' && wait.group === group) images.push(wait.image.applied);",
        'if (wait.missing < 0) images.push(wait.group);',
      ),
    ),
  ),
  bug(
    'value-dropped-under-transfer',
    'the record of a value goes while a snapshot with it is sent',
    edit(
      WRITER,
      '  for (const { group: of, snapshot } of sending) if (of === group) images.push(snapshot.index);\n',
      '  if (sending.length < 0) images.push(0);\n',
    ),
  ),
  bug(
    'value-record-left',
    'the record of a value that was overwritten stays for ever',
    edit(
      'core/actors/background-writer/value-writer.ts',
      "    store(turn, { type: 'Drop', key });\n",
      '    if (key === undefined) return EMPTY_LIST;\n',
    ),
  ),
  bug(
    'value-late-record-left',
    'records that something still referred to when a snapshot was taken are forgotten by a crash',
    edit(
      'core/actors/background-writer/background-writer.ts',
      '    ...snapshot,\n    superseded,\n',
      '    ...snapshot,\n',
    ),
  ),
  bug(
    'value-history-forgotten',
    'the values of superseded versions count as dropped',
    edit(HISTORY, '  for (const { value } of entry.history) if (isReference(value)) visit(value);\n', ''),
  ),
  bug(
    'value-of-old-generation',
    'the values that came with a snapshot are looked for where those before it lay, after a restart',
    edit(JOURNAL, '...(generation === undefined || generation === 0 ? {} : { generation }),', ''),
  ),
  bug(
    'value-generation-left',
    'the values of before a snapshot that took their place stay for ever',
    edit(
      JOURNAL,
      '    if (from < each) changes.push(dropGenerations(group, from, each));\n',
      '    if (from > each) changes.push(dropGenerations(group, from, each));\n',
    ),
  ),
  bug(
    'value-generation-kept-short',
    'the values of the present generation go with those before it',
    edit(
      JOURNAL,
      'const kept = underWay === undefined ? [generation] : [generation, generationOf(underWay)];',
      'const kept = underWay === undefined ? [] : [generationOf(underWay)];',
    ),
  ),
  bug(
    'value-read-too-early',
    'values that came with a snapshot are read before they are durable',
    edit(
      'core/actors/background-writer/value-reading.ts',
      '  if (presentValues(own, group).readableFrom > turn.durableWrite) {\n    const reason',
      '  if (presentValues(own, group).readableFrom < 0) {\n    const reason',
    ),
  ),
  bug(
    'value-from-newest-state',
    'a read that waited for a value is answered from the state when it came',
    edit(
      'core/actors/background-writer/value-reading.ts',
      '    const { operation, replyTo, image } = wait;\n',
      '    const { operation, replyTo } = wait;\n    const image = groupView(turn, group).partition;\n',
    ),
  ),
  bug(
    'value-reads-unbounded',
    'any number of reads may wait for values',
    edit(
      'core/actors/background-writer/value-reading.ts',
      "whyFull(turn, 'background-writer', own.values?.waitingReads ?? 0)",
      "whyFull(turn, 'background-writer', 0)",
    ),
  ),
  bug(
    'value-wait-leaks',
    'a read that was answered still counts among those that wait',
    edit(READING, 'store.waitingReads -= 1;', ''),
  ),
  bug(
    'value-not-sent',
    'a chunk is sent without the values that are not in memory',
    edit(
      SENDING,
      '    if (values === undefined) break;\n',
      "    if (values === undefined) { say(turn, sending, { number: sending.sent, bytes, digest: mixBytes(cut.digest, bytes), last: next.in === 'end' }); break; }\n",
    ),
  ),
  bug(
    'value-received-unchecked',
    'what comes with a chunk is taken for its values, whatever it is',
    edit(
      SENDING,
      '    else values.push({ index, bytes });\n',
      '    else values.push({ index, bytes: bytes.slice().fill(0) });\n',
    ),
    edit(RECEIVING, '|| !areValuesOf(references, values)) {', ') {'),
  ),
  bug(
    'value-received-unwritten',
    'the values that come with a snapshot are not written',
    edit(
      'core/actors/background-writer/snapshot-receiving.ts',
      '      store(turn, putValue(group, generationOf(number), value.index, bytes));\n',
      '      if (value.index < 0) store(turn, putValue(group, generationOf(number), value.index, bytes));\n',
    ),
  ),
  bug(
    'value-missing-in-logged-read',
    'a read that goes through the log shows nothing where a value is separated',
    edit(
      'core/actors/consensus/applying.ts',
      'return outcome.code === KeyValueCode.got ? operation : undefined;',
      'return undefined;',
    ),
  ),
];
