import { auth, AuthUserAddRequest, PutRequest } from '@quorate/protocol';
import type { Clock } from '@quorate/replica';
import { TestFrontend } from './test-frontend.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

/** The headers of somebody who has logged in. */
export type Login = { readonly metadata: { readonly token: string } };

/** A member with the users `root`, and `ada`, who may read and write keys that begin with `ada/`. */
export class GuardedMember implements AsyncDisposable {
  readonly frontend: TestFrontend;
  readonly root: Login;
  readonly ada: Login;

  static async open(clock?: Clock): Promise<GuardedMember> {
    const frontend = await TestFrontend.open(clock);
    const { client } = frontend;
    await client.kv.put(PutRequest.create({ key: bytes('secret'), value: bytes('x') }));
    for (const name of ['root', 'ada']) {
      await client.auth.userAdd(AuthUserAddRequest.create({ name, password: `password of ${name}` }));
    }
    await client.auth.userGrantRole({ user: 'root', role: 'root' });
    await client.auth.roleAdd({ name: 'team' });
    const perm = {
      permType: auth.Permission_Type.READWRITE,
      key: bytes('ada/'),
      rangeEnd: bytes('ada0'),
    };
    await client.auth.roleGrantPermission({ name: 'team', perm });
    await client.auth.userGrantRole({ user: 'ada', role: 'team' });
    await client.auth.authEnable({});
    const logIn = async (name: string): Promise<Login> => {
      const { token } = await client.auth.authenticate({ name, password: `password of ${name}` });
      return { metadata: { token } };
    };
    return new GuardedMember(frontend, await logIn('root'), await logIn('ada'));
  }

  private constructor(frontend: TestFrontend, root: Login, ada: Login) {
    this.frontend = frontend;
    this.root = root;
    this.ada = ada;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.frontend[Symbol.asyncDispose]();
  }
}
