// An oxlint plugin that forbids the syntax which could make `core` or `sim` impure. `.oxlintrc.json` has the other rules of purity.

const MESSAGES = {
  ForInStatement: 'for-in has no order of ours; walk an array or an ordered collection.',
  "CallExpression[callee.property.name='sort'][arguments.length=0]":
    'Give sort a comparison that says what the order is.',
  'BinaryExpression[operator="**"], AssignmentExpression[operator="**="]':
    'Exponentiation may round differently between engines.',
  ImportExpression: 'Pure code loads nothing at run time.',
  'AwaitExpression, :function[async=true]': 'Pure code never waits.',
  "NewExpression[callee.name='WeakSet']": 'Object identity must not decide.',
};

const rule = {
  create: (context) =>
    Object.fromEntries(
      Object.entries(MESSAGES).map(([selector, message]) => [
        selector,
        (node) => context.report({ node, message }),
      ]),
    ),
};

// oxlint-disable-next-line no-restricted-exports -- oxlint takes the default export
export default { meta: { name: 'pure' }, rules: { 'no-restricted-syntax': rule } };
