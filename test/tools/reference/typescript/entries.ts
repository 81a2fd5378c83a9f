/** The reference's description of each entry of the package. */

export interface EntryGuide {
  /** Completes "Use it to". */
  readonly purpose: string;
  /** The names that most users need, in the order in which they need them. */
  readonly first: string;
  /**
   * The names that get only a line with their summary. They are results, which users read in their editor and never write, and the
   * details of a low-level interface. No written page links to them.
   */
  readonly listed?: string;
}

export const ENTRIES: Readonly<Record<string, EntryGuide>> = {
  wavetank: {
    purpose: 'write a protocol or an application, test it and call it',
    first: `Actor ProtocolContext createMachine defineSystem workloads linearizable defineEntity defineEffect defineWorkflow
      entitySystem EntitySystemOptions startEmbedded createClient`,
  },
  'wavetank/test': {
    purpose: 'run the simulator in Vitest, Jest or `node:test`',
    first: 'check CheckOptions grade',
  },
  'wavetank/processes': {
    purpose: 'run ordinary Node programs and databases in the simulator',
    first: `defineProcesses ProcessesDefinition program ProgramOptions httpClients HttpClientsOptions postgres PostgresOptions
      valkey redis httpService mailServer Watcher`,
  },
  'wavetank/facts': {
    purpose: 'tell the simulator what a program did',
    first: 'note record reach',
  },
  'wavetank/client': {
    purpose: 'call a cluster from Node, and define entities, effects and workflows',
    first: `createClient ClientOptions WavetankClient Keys Locks Sequences Transactions isWavetankError WavetankError
      defineEntity EntityDefinition HandlerContext defineEffect defineWorkflow Flow`,
    listed: `CallResult Outgoing ChangeAnswer MemberAnswer MembersAnswer WavetankErrorDetails OutboxItem Move PastMove
      PlacementReport ReportedNode ReportedPartition ReportedRange KeySpaceRanges LeaderOnly MeasuredRange MergeAnswer
      PartitionPlacement PartitionState Placement RangeDescriptor RangeMap RangePlan RegisterAnswer ReplicaRole
      ReplicationFactorAnswer RoutingMode SplitAnswer SplitStatus UnregisterAnswer`,
  },
  'wavetank/browser': {
    purpose: 'call entities and workflows from a web page',
    first: 'createBrowserClient BrowserClientOptions BrowserClient',
  },
  'wavetank/embedded': {
    purpose: 'run a node inside your own process',
    first: 'startEmbedded EmbeddedOptions EmbeddedNode',
  },
  'wavetank/sim': {
    purpose: 'define a system, run it under faults, and check its histories',
    first: `defineSystem Definition workloads linearizable Assumptions always sometimes eventually atEnd Cluster runSystem
      Report Scenario Fault judgeHistory explore`,
    listed: `Form JudgedKey Outcome RecordedOperation Recording Anomaly AnomalyName CycleClass CycleName CycleStep DependencyKind
      SingleName IsolationStatistics KeyResult BlockedOperation Counterexample DescribedContradiction DescribedOperation Contradiction
      Hint ConflictRow RegisterState Progress Happened MachineWorld Names Place HostedNode OpenedRecording LateTypes Disruption
      StepRule BendSettings ClockSettings DiskSettings NetworkSettings DrawnParts ShrinkProgress ShrinkStep Size Found Replay Parting
      TraceHeaderOf TraceOf RunContext RunHooks RequestCounts RunOutcome Makers PropertyMakers RoleMakers ClusterOfRoles
      SystemWithRoles System Profile MachineOf`,
  },
  'wavetank/fast-check': {
    purpose: 'generate scenarios and faults with fast-check',
    first: 'storm scenario faultSchedule entitySystem',
  },
  'wavetank/core': {
    purpose: "write a pure state machine, or drive the store's node from your own host",
    first: 'createMachine Actor ProtocolContext Machine HostEvent HostEffect assert buggify createNode',
    listed: `IdentityStatus ClockStatus GroupStatus FullNodeOptions FullTuning TunableName ActorMachine ActorsState Checked
      SchemaIssue HostedEntities TimeLimit ClientAnswer ClientCall Told CommitRefusal KeyValueCode LockCode SequenceCode
      TransactionCode ScriptCode DeleteOperation ExistsOperation ExtendOperation KeyRead KeyValueOutcome KeyValueWrite PageItem
      PageOutcome ScanOperation SetFlag SpecialReadMode WriteConditions AcquireLockOperation ExtendLockOperation
      GetLockOperation LockOutcome LockWrite ReleaseLockOperation CreateSequenceOperation DeleteSequenceOperation
      GetSequenceOperation ReserveSequenceOperation SequenceOutcome SequenceWrite UpdateSequenceOperation Decision
      KeyObservation Observation Participant RangeObservation Since StagedDelete StagedExtend StagedSet StagedWrite
      TransactionOutcome PreparedTransaction BeginEffect CommitEffect OperateEffect RollbackEffect SleepEffect ScriptAnswer
      ScriptDelete ScriptEffect ScriptEntry ScriptExtend ScriptLockNeed ScriptOperation ScriptPageRead ScriptPointRead
      ScriptPriority ScriptSet ScriptTransactionOptions ScriptInput ScriptOutcome ScriptStep ScriptLimits SyntaxProblem`,
  },
  'wavetank/runtime-node': {
    purpose: 'start a node from code, or run your own machine on real sockets and disks',
    first: 'startServer ServerOptions Server startMachineServer MachineServerOptions startHost',
  },
};

/** The path of an entry's page, from the folder of the reference. */
export function pageOf(entry: string): string {
  return `typescript/${entry.replace('wavetank/', '')}.md`;
}
