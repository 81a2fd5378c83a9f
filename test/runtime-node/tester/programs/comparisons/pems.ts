/** A line of a case that defines `pems`: a key, its certificate for localhost, and the authority. */

import { issueAuthority, issueForNode, validFor } from '../../../../../runtime-node/adapter/tls/issue.js';

const authority = await issueAuthority(validFor(1));
const issued = await issueForNode(authority, 1, ['localhost'], validFor(1));

export const PEMS = `const pems = ${JSON.stringify({ ...issued, ca: authority.cert })};`;
