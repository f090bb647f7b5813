// Names that earlier releases exported. Programs that use them must keep working.
import type { MethodDescription } from './service.ts';

/** @deprecated Use the type of a description, such as `typeof kvService`. */
export type ServiceDescription<Methods> = {
  /** With its package, for example `etcdserverpb.KV`. */
  readonly serviceName: string;
  /** By name in camel case, for example `range`. */
  readonly methods: Methods;
};

type DefinedMethod = {
  readonly name: string;
  readonly requestType: unknown;
  readonly requestStream: boolean;
  readonly responseType: unknown;
  readonly responseStream: boolean;
};

type DefinedService = {
  readonly fullName: string;
  readonly methods: Readonly<Record<string, DefinedMethod>>;
};

type MessageOf<MessageCodec> = MessageCodec extends { decode(bytes: Uint8Array): infer Message }
  ? Message
  : never;

type Described<Methods extends Readonly<Record<string, DefinedMethod>>> = {
  readonly [Name in keyof Methods]: MethodDescription<
    MessageOf<Methods[Name]['requestType']>,
    MessageOf<Methods[Name]['responseType']>,
    Methods[Name]['requestStream'],
    Methods[Name]['responseStream']
  >;
};

/** @deprecated Use the descriptions that are exported, such as `kvService`. */
export function describeService<Service extends DefinedService>(
  service: Service,
): ServiceDescription<Described<Service['methods']>> {
  const methods = Object.entries(service.methods).map(([name, method]) => [
    name,
    {
      path: `/${service.fullName}/${method.name}`,
      requestStream: method.requestStream,
      responseStream: method.responseStream,
      request: method.requestType,
      response: method.responseType,
    },
  ]);
  return {
    serviceName: service.fullName,
    methods: Object.fromEntries(methods) as Described<Service['methods']>,
  };
}

type AnyMethod = MethodDescription<unknown, unknown>;

type Definition<Methods extends Readonly<Record<string, AnyMethod>>> = {
  readonly name: string;
  readonly fullName: string;
  readonly methods: {
    readonly [Name in keyof Methods]: {
      readonly name: string;
      readonly requestType: Methods[Name]['request'];
      readonly requestStream: Methods[Name]['requestStream'];
      readonly responseType: Methods[Name]['response'];
      readonly responseStream: Methods[Name]['responseStream'];
      readonly options: Readonly<Record<string, never>>;
    };
  };
};

/** The reverse of `describeService`: a service as ts-proto's "generic definition", such as `KVDefinition`. */
export function definitionOf<Methods extends Readonly<Record<string, AnyMethod>>>(
  service: ServiceDescription<Methods>,
): Definition<Methods> {
  const { serviceName } = service;
  const methods = Object.entries(service.methods).map(([name, method]) => [
    name,
    {
      name: method.path.slice(method.path.lastIndexOf('/') + 1),
      requestType: method.request,
      requestStream: method.requestStream,
      responseType: method.response,
      responseStream: method.responseStream,
      options: {},
    },
  ]);
  return {
    name: serviceName.slice(serviceName.lastIndexOf('.') + 1),
    fullName: serviceName,
    methods: Object.fromEntries(methods) as Definition<Methods>['methods'],
  };
}
