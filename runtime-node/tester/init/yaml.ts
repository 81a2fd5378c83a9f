/** Reads a YAML or JSON file of the project. Each scalar stays a text, so that a value such as 007 keeps its form. */

import { parseDocument } from '../../adapter/libraries/yaml.js';
import { fieldsOf, type Fields } from './packages.js';

/** @throws Error that names the line. */
export function readYaml(text: string): Fields {
  const document = parseDocument(text, {
    schema: 'failsafe',
    customTags: ['null'],
    merge: true,
    uniqueKeys: false,
    logLevel: 'error',
  });
  const [error] = document.errors;
  if (error !== undefined) throw error;
  return fieldsOf(document.toJS());
}
