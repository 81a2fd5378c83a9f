/** The parser of dotenv. The build bundles it into this file. */

export { parse } from 'dotenv';
