// Names that earlier releases exported. Programs that use them must keep working.
export {
  /** @deprecated Import it from `@quorate/replica`. */
  isStateDamage,
} from '@quorate/replica';
export {
  /** @deprecated Import it from `@quorate/server/configuration`. */
  ConfigurationError,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  type ConfigurationProblem,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  type ConfigurationSources,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  configFileOption,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  configurationHelp,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  environmentVariableOf,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  flagOf,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  type Option,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  options,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  type ParsedConfiguration,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  parseConfiguration,
  /** @deprecated Import it from `@quorate/server/configuration`. */
  type ServerConfiguration,
} from './configuration/index.ts';
