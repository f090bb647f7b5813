/** The errors of a start, for code that must know them without loading the server. */
export { ConfigurationError } from './configuration/configuration-error.ts';
export { ServerError, type ServerErrorCode } from './server-error.ts';
