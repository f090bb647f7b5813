/** The configuration of a member. This is a separate entry point, because the server takes much longer to load. */
export { ConfigurationError, type ConfigurationProblem, MalformedValue } from './configuration-error.ts';
export { isInside } from './is-inside.ts';
export { environmentVariableOf, flagOf, type Option } from './option.ts';
export { configFileOption, options } from './options.ts';
export { type ParsedConfiguration, parseConfiguration } from './parse-configuration.ts';
export { configurationHelp } from './reference-page.ts';
export type { ServerConfiguration } from './server-configuration.ts';
export { byteSize } from './value-type.ts';
