import tseslint from 'typescript-eslint';

/** What may never decide anything in `core` and `sim`. */
const impureGlobals = [
  'Date',
  'performance',
  'process',
  'Buffer',
  'setTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'requestAnimationFrame',
  'fetch',
  'crypto',
  'globalThis',
  'window',
  'self',
  'console',
  'Intl',
  'WeakRef',
  'FinalizationRegistry',
  'Promise',
  'Atomics',
  'SharedArrayBuffer',
];

const impureProperties = [
  {
    object: 'Math',
    property: 'random',
    message: 'Chance comes in as entropy (core) or as a keyed draw (sim).',
  },
  ...['sin', 'cos', 'tan', 'exp', 'log', 'log2', 'log10', 'pow', 'cbrt', 'hypot', 'sinh', 'cosh', 'tanh'].map(
    (property) => ({
      object: 'Math',
      property,
      message: 'Engines may round transcendental functions differently; use integers.',
    }),
  ),
  ...['toLocaleString', 'toLocaleLowerCase', 'toLocaleUpperCase', 'localeCompare'].map((property) => ({
    property,
    message: 'A locale must not decide; compare by code unit.',
  })),
];

const unorderedIteration = [
  {
    selector: 'ForInStatement',
    message: 'for-in has no order of ours; walk an array or an ordered collection.',
  },
  {
    selector: "CallExpression[callee.property.name='sort'][arguments.length=0]",
    message: 'Give sort a comparison that says what the order is.',
  },
  {
    selector: 'BinaryExpression[operator="**"]',
    message: 'Exponentiation may round differently between engines.',
  },
  { selector: 'AssignmentExpression[operator="**="]', message: 'Exponentiation may round differently.' },
  { selector: 'ImportExpression', message: 'Pure code loads nothing at run time.' },
  { selector: 'AwaitExpression', message: 'Pure code never waits.' },
  { selector: 'FunctionDeclaration[async=true]', message: 'Pure code never waits.' },
  { selector: 'FunctionExpression[async=true]', message: 'Pure code never waits.' },
  { selector: 'ArrowFunctionExpression[async=true]', message: 'Pure code never waits.' },
  { selector: "NewExpression[callee.name='WeakSet']", message: 'Object identity must not decide.' },
];

const outsideCore = {
  regex: '(^node:)|(/(sim|runtime-node|test)/)',
  message: 'core imports pure libraries and itself.',
};

/** From the folder of an actor, that of another one: `../gateway/state.js`, not `../turn.js` or `../../raft/state.js`. */
const otherActors = {
  regex: '^\\.\\./([^./][^/]*/|\\.\\./(actors|node)/)',
  message: 'Actors communicate by messages only (core/messages).',
};

const configs = tseslint.config(
  { ignores: ['dist/', 'node_modules/', '.wavetank/', 'my-service/'] },
  ...tseslint.configs.strict,
  {
    files: ['**/*.{ts,tsx}'],
    // The correctness rules and the rules that need types are in `.oxlintrc.json`.
    rules: {
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', ignoreRestSiblings: true }],
      '@typescript-eslint/no-invalid-void-type': 'off',
      'no-restricted-exports': ['error', { restrictDefaultExports: { direct: true } }],
      eqeqeq: 'error',
      'prefer-const': 'error',
    },
  },
  {
    files: ['core/**/*.ts', 'sim/**/*.ts'],
    rules: {
      'no-restricted-globals': ['error', ...impureGlobals],
      'no-restricted-properties': ['error', ...impureProperties],
      'no-restricted-syntax': ['error', ...unorderedIteration],
      'no-restricted-imports': [
        'error',
        { patterns: [{ regex: '^node:', message: 'core and sim run in a browser too.' }] },
      ],
    },
  },
  {
    files: ['core/**/*.ts'],
    rules: { 'no-restricted-imports': ['error', { patterns: [outsideCore] }] },
  },
  {
    files: ['core/actors/*/**/*.ts'],
    rules: { 'no-restricted-imports': ['error', { patterns: [outsideCore, otherActors] }] },
  },
  { files: ['**/*.config.{js,ts}', '**/*.d.ts'], rules: { 'no-restricted-exports': 'off' } },
);

// ESLint finds this file through the `eslint.config.js` of each folder. The patterns above are paths from here in either case.
export default configs.map((config) => ({ ...config, basePath: import.meta.dirname }));
