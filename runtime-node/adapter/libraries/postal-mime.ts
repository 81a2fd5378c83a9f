/** The parser of mails. The build bundles it into this file. */

export { default as PostalMime } from 'postal-mime';
