/** The sets of flags that several commands have. The page of commands describes each set once, under its title. */

export interface FlagSet {
  readonly title: string;
  /** A command that has the set. Another command has it only if all of its flags have the same texts there. */
  readonly command: string;
  /** Selects the set among the flags of that command. */
  readonly flags: RegExp;
}

export const FLAG_SETS: readonly FlagSet[] = [
  {
    title: 'Connection flags',
    command: 'get',
    flags: /^--(endpoints|ca|insecure|token-file|cert|cert-key)$/,
  },
  { title: 'Read flags', command: 'get', flags: /^--(read|at)$/ },
  { title: 'Condition flags', command: 'set', flags: /^--if-/ },
  { title: 'Admin flags', command: 'members', flags: /^--(timeout|admin-api-key-file)$/ },
  { title: 'Wait flags', command: 'members add', flags: /^--(no-wait|wait-timeout)$/ },
  { title: 'Backup store flags', command: 'restore', flags: /^--backup-/ },
  {
    title: 'Node flags',
    command: 'up',
    flags:
      /^--(effect-|allow-|admin-|backup-(compression|keep-)|restore-|record|tls-|certs|access-|client-ca|audit-)/,
  },
];
