/** The TOML parser. The build bundles it into this file. */

export { parse, TomlError } from 'smol-toml';
