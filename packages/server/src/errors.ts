/** The errors that a start can throw, for code that must recognize them without loading the server. */
export { ConfigurationError } from './configuration/configuration-error.ts';
export { ServerError, type ServerErrorCode } from './server-error.ts';
