// Code generated from etcdserverpb/auth.proto by generate.ts. DO NOT EDIT.
import { BinaryReader } from '../../wire/binary-reader.ts';
import { BinaryWriter } from '../../wire/binary-writer.ts';
import { type MessageCodec, ifPresent, noBytes } from '../../wire/message-codec.ts';
import { ResponseHeader } from './header.ts';
import { Permission, UserAddOptions } from '../authpb/auth.ts';

export type AuthEnableRequest = {
};

export const AuthEnableRequest: MessageCodec<AuthEnableRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthEnableRequest = {  };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create() {
    return {
    };
  },
};

export type AuthEnableResponse = {
  header: ResponseHeader | undefined;
};

export const AuthEnableResponse: MessageCodec<AuthEnableResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthEnableResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthDisableRequest = {
};

export const AuthDisableRequest: MessageCodec<AuthDisableRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthDisableRequest = {  };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create() {
    return {
    };
  },
};

export type AuthDisableResponse = {
  header: ResponseHeader | undefined;
};

export const AuthDisableResponse: MessageCodec<AuthDisableResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthDisableResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthStatusRequest = {
};

export const AuthStatusRequest: MessageCodec<AuthStatusRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthStatusRequest = {  };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create() {
    return {
    };
  },
};

export type AuthStatusResponse = {
  header: ResponseHeader | undefined;
  enabled: boolean;
  /** Counts the changes of users, roles and permissions. */
  authRevision: number;
};

export const AuthStatusResponse: MessageCodec<AuthStatusResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.enabled) writer.uint32(16).bool(message.enabled);
    if (message.authRevision !== 0) writer.uint32(24).uint64(message.authRevision);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthStatusResponse = { header: undefined, enabled: false, authRevision: 0 };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 16:
          message.enabled = reader.bool();
          break;
        case 24:
          message.authRevision = reader.uint64Number();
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
      header: ifPresent(base.header, ResponseHeader.create),
      enabled: base.enabled ?? false,
      authRevision: base.authRevision ?? 0,
    };
  },
};

export type AuthenticateRequest = {
  name: string;
  password: string;
};

export const AuthenticateRequest: MessageCodec<AuthenticateRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.password !== '') writer.uint32(18).string(message.password);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthenticateRequest = { name: '', password: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.password = reader.string();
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
      name: base.name ?? '',
      password: base.password ?? '',
    };
  },
};

export type AuthenticateResponse = {
  header: ResponseHeader | undefined;
  /** Goes into the metadata of later calls. */
  token: string;
};

export const AuthenticateResponse: MessageCodec<AuthenticateResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    if (message.token !== '') writer.uint32(18).string(message.token);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthenticateResponse = { header: undefined, token: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.token = reader.string();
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
      header: ifPresent(base.header, ResponseHeader.create),
      token: base.token ?? '',
    };
  },
};

export type AuthUserAddRequest = {
  name: string;
  password: string;
  options: UserAddOptions | undefined;
  /** Used instead of `password` where members agree on the change. */
  hashedPassword: string;
};

export const AuthUserAddRequest: MessageCodec<AuthUserAddRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.password !== '') writer.uint32(18).string(message.password);
    if (message.options !== undefined) UserAddOptions.encode(message.options, writer.uint32(26).fork()).join();
    if (message.hashedPassword !== '') writer.uint32(34).string(message.hashedPassword);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserAddRequest = { name: '', password: '', options: undefined, hashedPassword: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.password = reader.string();
          break;
        case 26:
          message.options = UserAddOptions.decode(reader, reader.uint32());
          break;
        case 34:
          message.hashedPassword = reader.string();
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
      name: base.name ?? '',
      password: base.password ?? '',
      options: ifPresent(base.options, UserAddOptions.create),
      hashedPassword: base.hashedPassword ?? '',
    };
  },
};

export type AuthUserAddResponse = {
  header: ResponseHeader | undefined;
};

export const AuthUserAddResponse: MessageCodec<AuthUserAddResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserAddResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthUserGetRequest = {
  name: string;
};

export const AuthUserGetRequest: MessageCodec<AuthUserGetRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserGetRequest = { name: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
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
      name: base.name ?? '',
    };
  },
};

export type AuthUserGetResponse = {
  header: ResponseHeader | undefined;
  roles: string[];
};

export const AuthUserGetResponse: MessageCodec<AuthUserGetResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.roles) writer.uint32(18).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserGetResponse = { header: undefined, roles: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.roles.push(reader.string());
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
      header: ifPresent(base.header, ResponseHeader.create),
      roles: base.roles?.slice() ?? [],
    };
  },
};

export type AuthUserListRequest = {
};

export const AuthUserListRequest: MessageCodec<AuthUserListRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserListRequest = {  };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create() {
    return {
    };
  },
};

export type AuthUserListResponse = {
  header: ResponseHeader | undefined;
  users: string[];
};

export const AuthUserListResponse: MessageCodec<AuthUserListResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.users) writer.uint32(18).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserListResponse = { header: undefined, users: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.users.push(reader.string());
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
      header: ifPresent(base.header, ResponseHeader.create),
      users: base.users?.slice() ?? [],
    };
  },
};

export type AuthUserDeleteRequest = {
  name: string;
};

export const AuthUserDeleteRequest: MessageCodec<AuthUserDeleteRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserDeleteRequest = { name: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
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
      name: base.name ?? '',
    };
  },
};

export type AuthUserDeleteResponse = {
  header: ResponseHeader | undefined;
};

export const AuthUserDeleteResponse: MessageCodec<AuthUserDeleteResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserDeleteResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthUserChangePasswordRequest = {
  name: string;
  password: string;
  /** As in AuthUserAddRequest. */
  hashedPassword: string;
};

export const AuthUserChangePasswordRequest: MessageCodec<AuthUserChangePasswordRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.password !== '') writer.uint32(18).string(message.password);
    if (message.hashedPassword !== '') writer.uint32(26).string(message.hashedPassword);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserChangePasswordRequest = { name: '', password: '', hashedPassword: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.password = reader.string();
          break;
        case 26:
          message.hashedPassword = reader.string();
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
      name: base.name ?? '',
      password: base.password ?? '',
      hashedPassword: base.hashedPassword ?? '',
    };
  },
};

export type AuthUserChangePasswordResponse = {
  header: ResponseHeader | undefined;
};

export const AuthUserChangePasswordResponse: MessageCodec<AuthUserChangePasswordResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserChangePasswordResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthUserGrantRoleRequest = {
  user: string;
  role: string;
};

export const AuthUserGrantRoleRequest: MessageCodec<AuthUserGrantRoleRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.user !== '') writer.uint32(10).string(message.user);
    if (message.role !== '') writer.uint32(18).string(message.role);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserGrantRoleRequest = { user: '', role: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.user = reader.string();
          break;
        case 18:
          message.role = reader.string();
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
      user: base.user ?? '',
      role: base.role ?? '',
    };
  },
};

export type AuthUserGrantRoleResponse = {
  header: ResponseHeader | undefined;
};

export const AuthUserGrantRoleResponse: MessageCodec<AuthUserGrantRoleResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserGrantRoleResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthUserRevokeRoleRequest = {
  name: string;
  role: string;
};

export const AuthUserRevokeRoleRequest: MessageCodec<AuthUserRevokeRoleRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.role !== '') writer.uint32(18).string(message.role);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserRevokeRoleRequest = { name: '', role: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.role = reader.string();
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
      name: base.name ?? '',
      role: base.role ?? '',
    };
  },
};

export type AuthUserRevokeRoleResponse = {
  header: ResponseHeader | undefined;
};

export const AuthUserRevokeRoleResponse: MessageCodec<AuthUserRevokeRoleResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthUserRevokeRoleResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthRoleAddRequest = {
  name: string;
};

export const AuthRoleAddRequest: MessageCodec<AuthRoleAddRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleAddRequest = { name: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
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
      name: base.name ?? '',
    };
  },
};

export type AuthRoleAddResponse = {
  header: ResponseHeader | undefined;
};

export const AuthRoleAddResponse: MessageCodec<AuthRoleAddResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleAddResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthRoleGetRequest = {
  role: string;
};

export const AuthRoleGetRequest: MessageCodec<AuthRoleGetRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.role !== '') writer.uint32(10).string(message.role);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleGetRequest = { role: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.role = reader.string();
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
      role: base.role ?? '',
    };
  },
};

export type AuthRoleGetResponse = {
  header: ResponseHeader | undefined;
  perm: Permission[];
};

export const AuthRoleGetResponse: MessageCodec<AuthRoleGetResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.perm) Permission.encode(each, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleGetResponse = { header: undefined, perm: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.perm.push(Permission.decode(reader, reader.uint32()));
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
      header: ifPresent(base.header, ResponseHeader.create),
      perm: base.perm?.map(Permission.create) ?? [],
    };
  },
};

export type AuthRoleListRequest = {
};

export const AuthRoleListRequest: MessageCodec<AuthRoleListRequest> = {
  encode(_message, writer = new BinaryWriter()) {
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleListRequest = {  };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        default:
          reader.skip(tag);
      }
    }
    reader.leave(end);
    return message;
  },
  create() {
    return {
    };
  },
};

export type AuthRoleListResponse = {
  header: ResponseHeader | undefined;
  roles: string[];
};

export const AuthRoleListResponse: MessageCodec<AuthRoleListResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    for (const each of message.roles) writer.uint32(18).string(each);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleListResponse = { header: undefined, roles: [] };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
          break;
        case 18:
          message.roles.push(reader.string());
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
      header: ifPresent(base.header, ResponseHeader.create),
      roles: base.roles?.slice() ?? [],
    };
  },
};

export type AuthRoleDeleteRequest = {
  role: string;
};

export const AuthRoleDeleteRequest: MessageCodec<AuthRoleDeleteRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.role !== '') writer.uint32(10).string(message.role);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleDeleteRequest = { role: '' };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.role = reader.string();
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
      role: base.role ?? '',
    };
  },
};

export type AuthRoleDeleteResponse = {
  header: ResponseHeader | undefined;
};

export const AuthRoleDeleteResponse: MessageCodec<AuthRoleDeleteResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleDeleteResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthRoleGrantPermissionRequest = {
  name: string;
  perm: Permission | undefined;
};

export const AuthRoleGrantPermissionRequest: MessageCodec<AuthRoleGrantPermissionRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.name !== '') writer.uint32(10).string(message.name);
    if (message.perm !== undefined) Permission.encode(message.perm, writer.uint32(18).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleGrantPermissionRequest = { name: '', perm: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.name = reader.string();
          break;
        case 18:
          message.perm = Permission.decode(reader, reader.uint32());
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
      name: base.name ?? '',
      perm: ifPresent(base.perm, Permission.create),
    };
  },
};

export type AuthRoleGrantPermissionResponse = {
  header: ResponseHeader | undefined;
};

export const AuthRoleGrantPermissionResponse: MessageCodec<AuthRoleGrantPermissionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleGrantPermissionResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export type AuthRoleRevokePermissionRequest = {
  role: string;
  key: Uint8Array;
  rangeEnd: Uint8Array;
};

export const AuthRoleRevokePermissionRequest: MessageCodec<AuthRoleRevokePermissionRequest> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.role !== '') writer.uint32(10).string(message.role);
    if (message.key.length > 0) writer.uint32(18).bytes(message.key);
    if (message.rangeEnd.length > 0) writer.uint32(26).bytes(message.rangeEnd);
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleRevokePermissionRequest = { role: '', key: noBytes, rangeEnd: noBytes };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.role = reader.string();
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
      role: base.role ?? '',
      key: base.key ?? noBytes,
      rangeEnd: base.rangeEnd ?? noBytes,
    };
  },
};

export type AuthRoleRevokePermissionResponse = {
  header: ResponseHeader | undefined;
};

export const AuthRoleRevokePermissionResponse: MessageCodec<AuthRoleRevokePermissionResponse> = {
  encode(message, writer = new BinaryWriter()) {
    if (message.header !== undefined) ResponseHeader.encode(message.header, writer.uint32(10).fork()).join();
    return writer;
  },
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = reader.enter(length);
    const message: AuthRoleRevokePermissionResponse = { header: undefined };
    while (reader.pos < end) {
      const tag = reader.uint32();
      switch (tag) {
        case 10:
          message.header = ResponseHeader.decode(reader, reader.uint32());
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
      header: ifPresent(base.header, ResponseHeader.create),
    };
  },
};

export const authService = {
  serviceName: 'etcdserverpb.Auth',
  methods: {
    authEnable: {
      path: '/etcdserverpb.Auth/AuthEnable',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthEnableRequest,
      response: AuthEnableResponse,
    },
    authDisable: {
      path: '/etcdserverpb.Auth/AuthDisable',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthDisableRequest,
      response: AuthDisableResponse,
    },
    authStatus: {
      path: '/etcdserverpb.Auth/AuthStatus',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthStatusRequest,
      response: AuthStatusResponse,
    },
    /** Exchanges a name and a password for a token. */
    authenticate: {
      path: '/etcdserverpb.Auth/Authenticate',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthenticateRequest,
      response: AuthenticateResponse,
    },
    userAdd: {
      path: '/etcdserverpb.Auth/UserAdd',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserAddRequest,
      response: AuthUserAddResponse,
    },
    userGet: {
      path: '/etcdserverpb.Auth/UserGet',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserGetRequest,
      response: AuthUserGetResponse,
    },
    userList: {
      path: '/etcdserverpb.Auth/UserList',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserListRequest,
      response: AuthUserListResponse,
    },
    userDelete: {
      path: '/etcdserverpb.Auth/UserDelete',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserDeleteRequest,
      response: AuthUserDeleteResponse,
    },
    userChangePassword: {
      path: '/etcdserverpb.Auth/UserChangePassword',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserChangePasswordRequest,
      response: AuthUserChangePasswordResponse,
    },
    userGrantRole: {
      path: '/etcdserverpb.Auth/UserGrantRole',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserGrantRoleRequest,
      response: AuthUserGrantRoleResponse,
    },
    userRevokeRole: {
      path: '/etcdserverpb.Auth/UserRevokeRole',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthUserRevokeRoleRequest,
      response: AuthUserRevokeRoleResponse,
    },
    roleAdd: {
      path: '/etcdserverpb.Auth/RoleAdd',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthRoleAddRequest,
      response: AuthRoleAddResponse,
    },
    roleGet: {
      path: '/etcdserverpb.Auth/RoleGet',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthRoleGetRequest,
      response: AuthRoleGetResponse,
    },
    roleList: {
      path: '/etcdserverpb.Auth/RoleList',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthRoleListRequest,
      response: AuthRoleListResponse,
    },
    roleDelete: {
      path: '/etcdserverpb.Auth/RoleDelete',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthRoleDeleteRequest,
      response: AuthRoleDeleteResponse,
    },
    roleGrantPermission: {
      path: '/etcdserverpb.Auth/RoleGrantPermission',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthRoleGrantPermissionRequest,
      response: AuthRoleGrantPermissionResponse,
    },
    roleRevokePermission: {
      path: '/etcdserverpb.Auth/RoleRevokePermission',
      requestStream: false as const,
      responseStream: false as const,
      request: AuthRoleRevokePermissionRequest,
      response: AuthRoleRevokePermissionResponse,
    },
  },
};
