/** The mutants that break no rule of their task, by exercise and reason. They are model-labelled, from the code. */

const SAME = 'it does the same in every state that the task allows';
const NO_PROMISE = 'the early message promises nothing that a crash could undo';
const SLOWER = 'it changes only timing, the number of messages, or answers that the task leaves free';
const GROWS = 'it keeps or repeats finished work, which the task does not limit';

export const HARMLESS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  broadcast: {
    [SLOWER]: ['guard in receive: Math.max(state.acknowledged[from] ?? 0, message.upTo) → (message.upTo)'],
    [SAME]: [
      'shift in the module: neighbours.length === peers.length → neighbours.length >= peers.length',
      'shift in the module: node !== 1 → node > 1',
    ],
    [NO_PROMISE]: ['sync in request: context.reply(token, { values: state.values })'],
  },
  counter: {
    [SLOWER]: ['guard in the module: heard.adds > known.adds → true'],
    [SAME]: ['shift in the module: heard.adds > known.adds → heard.adds >= known.adds'],
    [NO_PROMISE]: ['sync in request: reply(token, { value: Object.values(entries).reduce((total, { sum }) ='],
  },
  snapshot: {
    [SAME]: [
      'guard in receive: collection === undefined → false',
      "guard in receive: message.type !== 'Delivered' → false",
      "guard in receive: message.type === 'Delivered' → false",
    ],
    [GROWS]: [
      'reset in receive: Reflect.deleteProperty(link.early, link.delivered)',
      'reset in receive: Reflect.deleteProperty(state.collections, id)',
      'reset in receive: Reflect.deleteProperty(state.recordings, id)',
    ],
    [NO_PROMISE]: [
      'sync in receive: context.reply(token, { accounts, inFlight })',
      "sync in receive: sendToNode(other, { to: 'links', type: 'Numbered', number: link.sent, ",
      'sync in request: context.reply(token, { ok: true })',
      'sync in request: context.reply(token, { statement: state.statement })',
    ],
  },
  'quorum-register': {
    [SLOWER]: [
      'guard in ask: (each) => !heard.includes(each) → () => true',
      'reset in receive: context.after(REPEAT_MS, message)',
    ],
    [GROWS]: ['reset in advance: operations.delete(id)'],
    [SAME]: [
      'shift in isNewer: a.count === b.count → a.count >= b.count',
      'shift in isNewer: a.writer > b.writer → a.writer >= b.writer',
      'shift in receive: message.type !== operation.awaits → message.type < operation.awaits',
    ],
    [NO_PROMISE]: [
      "sync in advance: context.reply(token, request.type === 'read' ? { type: 'Value', value:",
      "sync in ask: sendToNode(node, awaits === 'Found' ? { to: 'replica', type: 'Query', ",
      "sync in receive: sendToNode(from, { to: 'coordinator', type: 'Found', id, version: stat",
    ],
  },
  'primary-backup': {
    [SLOWER]: [
      'guard in onCopied: Math.max(state.confirmed ?? 0, length) → (length)',
      'guard in onCopied: Math.max(state.confirmed ?? 0, length) → (state.confirmed ?? 0)',
      'guard in onView: view.primary !== context.node → true',
      'guard in timeout: oldest !== undefined || state.confirmed === null → true',
      'guard in timeout: oldest !== undefined → false',
      'shift in onView: view.number <= state.view.number → view.number < state.view.number',
    ],
    [SAME]: [
      "guard in receive: message.type === 'Copied' → true",
      'shift in onCopy: state.copiedIn !== view → state.copiedIn < view',
      'shift in receive: message.view === state.view.number → message.view >= state.view.number (next)',
    ],
    [GROWS]: ['reset in onCopied: state.waiting.delete(id)'],
    [NO_PROMISE]: [
      "sync in onCopied: reply(token, request.type === 'read' ? { type: 'Values', values: state",
      "sync in request: context.reply(token, { type: 'NotPrimary' })",
      "sync in timeout: context.sendToNode(VIEW_SERVICE, { to: 'views', type: 'Ping', ready })",
    ],
  },
  'two-phase-commit': {
    [SAME]: [
      'guard in decide: open === undefined → false',
      "guard in receive: message.type === 'Vote' → true",
      'shift in receive: open.votes.length === context.nodes.length → open.votes.length >= context.nodes.length',
    ],
    [SLOWER]: [
      "guard in receive: message.type !== 'Inquiry' → false",
      "guard in receive: message.type !== 'Inquiry' → true",
      'guard in receive: node === undefined → true',
    ],
    [GROWS]: ['reset in receive: coordinators.delete(transaction)'],
    [NO_PROMISE]: [
      "sync in receive: sendToNode(node, { to: 'coordinator', type: 'Inquiry', transaction })",
      "sync in request: sendToNode(node, { to: 'participant', type: 'RequestVote', transaction",
    ],
  },
  compaction: {
    [SAME]: [
      'guard in onAppend: Math.min(commit, last) → (commit)',
      'guard in onMatched: termAt(state, onMajority) === state.term → true',
      'shift in onMatched: termAt(state, onMajority) === state.term → termAt(state, onMajority) <= state.term',
      'shift in onMatched: termAt(state, onMajority) === state.term → termAt(state, onMajority) >= state.term',
      'shift in request: leader === 0 → leader <= 0',
      'shift in onInstall: snapshot.index > state.commit → snapshot.index >= state.commit',
      'shift in compact: termAt(state, snapshot.index) === snapshot.term → termAt(state, snapshot.index) >= snapshot.term',
      'shift in onRequestVote: state.votedFor !== 0 → state.votedFor > 0',
    ],
    [SLOWER]: [
      "guard in onMatched: state.role !== 'leader' || index <= (state.match[context.from] ?? -1) → false",
      "guard in onMatched: state.role !== 'leader' → false",
      'guard in onMatched: index <= (state.match[context.from] ?? -1) → false',
      'shift in onMatched: index <= (state.match[context.from] ?? -1) → index < (state.match[context.from] ?? -1)',
      'guard in onMatched: index < lastIndex(state) → true',
      'shift in onMatched: index < lastIndex(state) → index <= lastIndex(state)',
      'guard in commitUpTo: state.commit - state.snapshot.index > limit → true',
      'shift in commitUpTo: state.commit - state.snapshot.index > limit → state.commit - state.snapshot.index >= limit',
      "reset in follow: state.role = 'follower'",
      'reset in campaign: state.leader = 0',
      'reset in onRequestVote: resetElectionTimer(context)',
      "guard in onVote: state.role !== 'candidate' → false",
      "guard in stepDown: state.role === 'leader' → true",
      'reset in stepDown: state.leader = 0',
    ],
    [NO_PROMISE]: [
      'sync in commitUpTo: context.reply(token, answer)',
      "sync in request: context.reply(token, leader === 0 ? { type: 'NoLeader' } : { type: 'No",
    ],
  },
  'key-value': {
    [SAME]: [
      'shift in apply: number === last.number → number <= last.number',
      'shift in request: (log[commit - snapshot.index - 1] ?? snapshot).term === term → (log[commit - snapshot.index - 1] ?? snapshot).term >= term',
      "sync in request: context.sendToNode(peer, { type: 'Confirm', id, term })",
      "sync in receive: context.sendToNode(context.from, { type: 'Confirmed', id })",
      "sync in receive: context.reply(read.token, { type: 'Done', value: read.value })",
    ],
    [SLOWER]: ['reset in receive: context.cancelTimer(id)'],
  },
  shards: {
    [SAME]: [
      'shift in isNews: message.version === version → message.version >= version',
      'shift in serve: number === last.number → number <= last.number',
      "sync in timeout: context.sendToNode(node, { type: 'Transfer', shard: Number(shard), ver",
      "sync in receive: context.sendToNode(context.from, { type: 'Installed', shard, version }",
    ],
    [SLOWER]: [
      'guard in service: owner === group → true',
      'shift in service: owner === group → owner <= group',
      'shift in service: owner === group → owner >= group',
      'guard in isNews: contents !== null → true',
      'guard in timeout: !isLeader → false',
      'guard in timeout: contents === null → false',
    ],
  },
  'replicated-log': {
    [SLOWER]: ['guard in receive: Math.max(lengths[from] ?? 0, message.length) → (message.length)'],
    [SAME]: [
      'shift in settle: context.peers.length === 0 → context.peers.length <= 0',
      'shift in submit: context.node === SEQUENCER → context.node <= SEQUENCER',
    ],
    [NO_PROMISE]: ['sync in submit: context.sendToNode(SEQUENCER, message)'],
  },
  transactions: {
    [SLOWER]: ['guard in start: node !== SEQUENCER → true'],
    [SAME]: [
      'shift in start: node !== SEQUENCER → node > SEQUENCER',
      'shift in request: context.node === SEQUENCER → context.node <= SEQUENCER',
      'guard in receive: message.entries.length > 0 → true',
      'shift in receive: message.entries.length > 0 → message.entries.length >= 0',
    ],
    [GROWS]: [
      'guard in request: entry.appends.length > 0 → true',
      'shift in request: entry.appends.length > 0 → entry.appends.length >= 0',
    ],
  },
  raft: {
    [SLOWER]: [
      'guard in heartbeat: state.heartbeats > IDLE_HEARTBEATS && termAt(state, state.log.length)  → true',
      'guard in heartbeat: state.heartbeats > IDLE_HEARTBEATS → true',
      'guard in heartbeat: termAt(state, state.log.length) !== state.term → true',
      'guard in onAppend: Math.min(state.log.length, append.previous - 1) → (append.previous - 1)',
      'guard in onAppended: Math.max(before, index) → (index)',
      'guard in onAppended: Math.max(state.match[from] ?? 0, index) → (index)',
      'guard in onAppended: Math.min(before, index) → (index)',
      'guard in onAppended: sent !== before → true',
      'guard in onAppended: sent < state.log.length → true',
      'guard in onRequestVote: state.votedFor === context.from → false',
      "guard in onVote: state.role !== 'candidate' → false",
      "guard in refuse: type === 'Append' → true",
      "guard in refuse: type === 'RequestVote' → true",
      'guard in request: leader === 0 → true',
      "guard in stepDown: !context.hasTimer('election') → true",
      'reset in becomeLeader: state.heartbeats = 0',
      'reset in becomeLeader: state.sent[peer] = state.log.length',
      'reset in campaign: state.leader = 0',
      'reset in onAppend: state.leader = context.from',
      "reset in onAppend: state.role = 'follower'",
      'reset in onRequestVote: resetElectionTimer(context)',
      "reset in stepDown: context.hasTimer('election')",
      'reset in stepDown: state.leader = 0',
      'shift in heartbeat: state.heartbeats > IDLE_HEARTBEATS → state.heartbeats >= IDLE_HEARTBEATS',
      'shift in heartbeat: termAt(state, state.log.length) !== state.term → termAt(state, state.log.length) > state.term',
      'shift in onAppended: sent !== before → sent < before',
      'shift in onAppended: sent !== before → sent > before',
      'shift in onAppended: sent < state.log.length → sent <= state.log.length',
      'shift in request: leader === 0 → leader >= 0',
    ],
    [SAME]: [
      'guard in onAppend: append.previous <= state.log.length → true',
      'reset in becomeLeader: state.leader = context.node',
      'shift in advanceCommit: termAt(state, onMajority) === state.term → termAt(state, onMajority) >= state.term',
      'shift in heartbeat: termAt(state, state.log.length) !== state.term → termAt(state, state.log.length) < state.term',
      'shift in onRequestVote: lastTerm === ownTerm → lastTerm >= ownTerm',
      'shift in onRequestVote: state.votedFor === 0 → state.votedFor <= 0',
      'shift in onVote: state.votes.length > context.nodes.length / 2 → state.votes.length >= context.nodes.length / 2',
      'shift in request: leader === 0 → leader <= 0',
    ],
    [NO_PROMISE]: [
      "sync in commitUpTo: context.reply(first.token, { type: 'Done', value: state.value })",
      "sync in request: context.reply(token, leader === 0 ? { type: 'NoLeader' } : { type: 'No",
    ],
  },
};
