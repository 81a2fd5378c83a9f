/** The fields of a system that `init` and `new` write. */
export const GOES_ON = `  keepGoing: true, // Reports each different failure, and not only the first.
  // accept: { 'property: place': 'why this is no bug' }, // A report prints the line to paste.
`;
