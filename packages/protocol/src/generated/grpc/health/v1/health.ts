// Code generated from grpc/health/v1/health.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec } from '../../../../wire/message-codec.ts';

export type HealthCheckRequest = {
  /** The full name of a service; empty means the server as a whole. */
  service: string;
};

export const HealthCheckRequest: MessageCodec<HealthCheckRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.service !== '') writer.uint32(10).string(message.service);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HealthCheckRequest = { service: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.service = reader.string();
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      service: base.service ?? '',
    };
  },
};

export const HealthCheckResponse_ServingStatus = {
  UNKNOWN: 0,
  SERVING: 1,
  NOT_SERVING: 2,
  /** Only Watch answers with it. */
  SERVICE_UNKNOWN: 3,
} as const;
export type HealthCheckResponse_ServingStatus = (typeof HealthCheckResponse_ServingStatus)[keyof typeof HealthCheckResponse_ServingStatus];
export declare namespace HealthCheckResponse_ServingStatus {
  export type UNKNOWN = 0;
  export type SERVING = 1;
  export type NOT_SERVING = 2;
  export type SERVICE_UNKNOWN = 3;
}

export type HealthCheckResponse = {
  status: HealthCheckResponse_ServingStatus;
};

export const HealthCheckResponse: MessageCodec<HealthCheckResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.status !== 0) writer.uint32(8).int32(message.status);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: HealthCheckResponse = { status: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.status = reader.int32() as HealthCheckResponse_ServingStatus;
          break;
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create(base = {}) {
    return {
      status: base.status ?? 0,
    };
  },
};

export const healthService = {
  serviceName: 'grpc.health.v1.Health',
  methods: {
    check: {
      path: '/grpc.health.v1.Health/Check',
      requestStream: false as const,
      responseStream: false as const,
      request: HealthCheckRequest,
      response: HealthCheckResponse,
    },
    /** Answers at once and then whenever the status changes. */
    watch: {
      path: '/grpc.health.v1.Health/Watch',
      requestStream: false as const,
      responseStream: true as const,
      request: HealthCheckRequest,
      response: HealthCheckResponse,
    },
  },
};
