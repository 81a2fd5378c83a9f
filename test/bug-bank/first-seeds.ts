/**
 * For mistakes that the default sweep does not find: a seed of their own profile that does. `npm run bank -- --recorded` begins there.
 */
export const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'release-overtakes-request': 555,
  'decisions-asked-anew': 482,
  'session-of-another-run': 116,
  'turned-away-is-final': 9,
  'late-floor-taken': 96,
  'left-out-asks-nobody': 2917,
  'leaving-never-leads': 97,
  'uncommitted-vote-lost': 97,
  'behind-commit-accepts-all': 45,
  'low-disk-refusal-final': 152,
  'snapshot-comes-too-early': 36,
  'lock-of-a-copy-kept': 4,
  'lock-of-a-copy-after-commit': 622,
  'lock-of-a-local-copy-kept': 1865,
  'expiries-fill-the-log': 1814,
};
