/** The configuration of a member. This is a separate entry point, because the server takes much longer to load. */
export { ConfigurationError, type ConfigurationProblem } from './configuration-error.ts';
export { environmentVariableOf, flagOf, type Option } from './option.ts';
export { configFileOption, options } from './options.ts';
export {
  type ConfigurationSources,
  type ParsedConfiguration,
  parseConfiguration,
} from './parse-configuration.ts';
export { configurationHelp } from './reference-page.ts';
export type { ServerConfiguration } from './server-configuration.ts';
