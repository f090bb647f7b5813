// Code generated from authpb/auth.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../wire/message-codec.ts';

export type UserAddOptions = {
  /** The user cannot log in with a password, only with a certificate. */
  noPassword: boolean;
};

export const UserAddOptions: MessageCodec<UserAddOptions> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.noPassword) writer.uint32(8).bool(message.noPassword);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UserAddOptions = { noPassword: false };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.noPassword = reader.bool();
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
      noPassword: base.noPassword ?? false,
    };
  },
};

export type User = {
  name: Uint8Array;
  /** A salted hash; never the password itself. */
  password: Uint8Array;
  roles: string[];
  options: UserAddOptions | undefined;
};

export const User: MessageCodec<User> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    if (message.password.length > 0) writer.uint32(18).bytes(message.password);
    for (const each of message.roles) writer.uint32(26).string(each);
    if (message.options !== undefined) UserAddOptions.encode(message.options, writer.uint32(34).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: User = { name: noBytes, password: noBytes, roles: [], options: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
          break;
        case 18:
          message.password = reader.bytes();
          break;
        case 26:
          message.roles.push(reader.string());
          break;
        case 34:
          message.options = UserAddOptions.decode(reader, reader.uint32());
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
      name: base.name ?? noBytes,
      password: base.password ?? noBytes,
      roles: base.roles?.slice() ?? [],
      options: ifPresent(base.options, UserAddOptions.create),
    };
  },
};

export const Permission_Type = {
  READ: 0,
  WRITE: 1,
  READWRITE: 2,
} as const;
export type Permission_Type = (typeof Permission_Type)[keyof typeof Permission_Type];
export declare namespace Permission_Type {
  export type READ = 0;
  export type WRITE = 1;
  export type READWRITE = 2;
}

/** A right on one key or on a range of keys. */
export type Permission = {
  permType: Permission_Type;
  key: Uint8Array;
  /** As in RangeRequest. */
  rangeEnd: Uint8Array;
};

export const Permission: MessageCodec<Permission> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.permType !== 0) writer.uint32(8).int32(message.permType);
    if (message.key.length > 0) writer.uint32(18).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(26).bytes(message.rangeEnd);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Permission = { permType: 0, key: noBytes, rangeEnd: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.permType = reader.int32() as Permission_Type;
          break;
        case 18:
          message.key = reader.bytes();
          break;
        case 26:
          message.rangeEnd = reader.bytes();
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
      permType: base.permType ?? 0,
      key: base.key ?? noBytes,
      rangeEnd: base.rangeEnd ?? noBytes,
    };
  },
};

export type Role = {
  name: Uint8Array;
  keyPermission: Permission[];
};

export const Role: MessageCodec<Role> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name.length > 0) writer.uint32(10).bytes(message.name);
    for (const each of message.keyPermission) Permission.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: Role = { name: noBytes, keyPermission: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.bytes();
          break;
        case 18:
          message.keyPermission.push(Permission.decode(reader, reader.uint32()));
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
      name: base.name ?? noBytes,
      keyPermission: base.keyPermission?.map(Permission.create) ?? [],
    };
  },
};
