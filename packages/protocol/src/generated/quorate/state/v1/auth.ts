// Code generated from quorate/state/v1/auth.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../../../wire/binary-reader.ts';
import { BinaryWriter } from '../../../../wire/binary-writer.ts';
import { type MessageCodec } from '../../../../wire/message-codec.ts';
import { Permission } from '../../../authpb/auth.ts';

export type AuthSettings = {
  isEnabled: boolean;
  /** Counts the changes of users, roles and permissions, from 1. */
  revision: number;
};

export const AuthSettings: MessageCodec<AuthSettings> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.isEnabled) writer.uint32(8).bool(message.isEnabled);
    if (message.revision !== 0) writer.uint32(16).uint64(message.revision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthSettings = { isEnabled: false, revision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 8:
          message.isEnabled = reader.bool();
          break;
        case 16:
          message.revision = reader.uint64Number();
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
      isEnabled: base.isEnabled ?? false,
      revision: base.revision ?? 0,
    };
  },
};

export type UserState = {
  /** A salted hash. Empty if the user has no password, and logs in with a certificate. */
  passwordHash: string;
  roles: string[];
  /** The revision of users and roles when the user was created or got this password. Tokens from before are not valid. */
  sinceRevision: number;
};

export const UserState: MessageCodec<UserState> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.passwordHash !== '') writer.uint32(10).string(message.passwordHash);
    for (const each of message.roles) writer.uint32(18).string(each);
    if (message.sinceRevision !== 0) writer.uint32(24).uint64(message.sinceRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: UserState = { passwordHash: '', roles: [], sinceRevision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.passwordHash = reader.string();
          break;
        case 18:
          message.roles.push(reader.string());
          break;
        case 24:
          message.sinceRevision = reader.uint64Number();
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
      passwordHash: base.passwordHash ?? '',
      roles: base.roles?.slice() ?? [],
      sinceRevision: base.sinceRevision ?? 0,
    };
  },
};

export type RoleState = {
  permissions: Permission[];
};

export const RoleState: MessageCodec<RoleState> = {
  encode(message, writer = new BinaryWriter()) {
    for (const each of message.permissions) Permission.encode(each, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: RoleState = { permissions: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.permissions.push(Permission.decode(reader, reader.uint32()));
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
      permissions: base.permissions?.map(Permission.create) ?? [],
    };
  },
};
