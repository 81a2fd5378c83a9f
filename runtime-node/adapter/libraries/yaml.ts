/** The parts of the YAML parser that we use. The build bundles them into this file. */

export { isNode, parseDocument } from 'yaml';
