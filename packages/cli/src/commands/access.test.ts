import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type EmbeddedMember, openMember } from '@quorate/embedded';
import { type CommandOptions, runCommand } from '../testing/run-command.ts';

/** Runs the commands for users, roles and logins against a member in this process. */
describe('users and roles', () => {
  let directory = '';
  let member: EmbeddedMember;

  async function run(line: string, options: CommandOptions = {}): Promise<string> {
    const environment = { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '', ...options.environment };
    const all = { ...options, directory, environment };
    const { code, stdout, stderr } = await runCommand([...line.split(' '), '--timeout=5m'], all);
    return code === 0 ? stdout : `${code} ${stderr}`;
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-access-'));
    const user = { name: 'root', password: 'r00t' };
    const dataDir = join(directory, 'member');
    member = await openMember({ dataDir, user, listenClientUrls: ['http://127.0.0.1:0'] });
    await writeFile(join(directory, 'root.password'), 'r00t\n');
  });

  after(async () => {
    await member.close();
    await rm(directory, { recursive: true });
  });

  test('a value of - is data after --, and standard input otherwise', async () => {
    const options = { stdin: 'input', environment: { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' } };
    const values = { '-- dash -': '-', 'dash -': 'input', 'dash -- -': '-', 'dash - --': 'input' };
    for (const [words, value] of Object.entries(values)) {
      await runCommand(['put', '--timeout=5m', ...words.split(' ')], options);
      assert.equal(await run('get dash'), value, words);
    }
    assert.match(await run('shell', { stdin: 'put -- dash -\nget dash\n' }), /\n-\n$/);
  });

  test('a role permits access to keys', async () => {
    assert.equal(await run('role add team'), 'the role team is added\n');
    assert.match(await run('role add team'), /^1 quorate: there already is a role team\n$/);
    await run('role grant-permission team readwrite app/ --prefix');
    await run('role grant-permission team read a c');
    await run('role grant-permission team write log');
    assert.match(
      await run('role grant-permission team all log'),
      /^2 .* read, write or readwrite, not "all"/,
    );
    const table = await run('role get team');
    assert.match(table, /^ACCESS +KEYS$/m);
    assert.match(table, /^readwrite +app\/ --prefix$/m);
    assert.match(table, /^read +a c$/m);
    await run('role revoke-permission team a c');
    assert.deepEqual(JSON.parse(await run('role get team --json')), {
      name: 'team',
      permissions: [
        { access: 'readwrite', prefix: 'YXBwLw==', prefixText: 'app/' },
        { access: 'write', key: 'bG9n', keyText: 'log' },
      ],
    });
    assert.match(await run('role revoke-permission team log --prefix'), /^1 quorate: .*Give exactly the key/);
  });

  test('names are printed with the escapes of keys, and --escaped takes them back', async () => {
    const [name, escaped] = ['a\\\x1b\x9b\r\n', String.raw`a\\\x1b\xc2\x9b\r\n`];
    const lines = [
      `user add ${name} --no-password`,
      `role add ${name}`,
      `role add ${name}`,
      `role grant-permission ${escaped} read a --escaped`,
      `role revoke-permission ${name} a`,
      `user grant-role ${name} ${name}`,
      `user get ${escaped} --escaped`,
      `user passwd ${name} --new-password-file root.password`,
      'user list',
      'role list',
    ];
    for (const line of lines) {
      const output = await run(line);
      assert.ok(output.includes(escaped), output);
      assert.doesNotMatch(output, /(?!\n)\p{Cc}/u);
    }
    const json = await run('user list --json');
    assert.deepEqual(JSON.parse(json), { users: [name] });
    assert.doesNotMatch(json + (await run(`jobs run ${name}`)), /(?!\n)\p{Cc}/u);
    assert.equal(await run(`user delete ${escaped} --escaped`), `${escaped} is deleted\n`);
    assert.equal(await run('shell', { stdin: `role delete ${escaped}` }), `the role ${escaped} is deleted\n`);
  });

  test('passwords come from a pipe, a file or a terminal', async () => {
    assert.equal(await run('user add ada', { stdin: 'secret\n' }), 'ada is added\n');
    assert.match(await run('user add bob'), /^2 quorate: no new password given/);
    assert.match(
      await run('user add bob --new-password-file root.password --no-password'),
      /^2 .* cannot be combined with --no-password/,
    );
    assert.equal(await run('user add bob --no-password'), 'bob is added\n');
    const inShell = await run('shell', { stdin: 'user passwd bob\nget a\n' });
    assert.match(inShell, /^2 quorate: line 1: .* cannot ask for a new password\. Give --new-password-file/);
    for (const source of [[], ['--new-password-file', '-']]) {
      const latin = await runCommand(['user', 'passwd', 'bob', '--timeout=5m', ...source], {
        stdin: Buffer.from('Größe\n', 'latin1'),
        environment: { QUORATE_ENDPOINTS: member.clientUrls[0] ?? '' },
      });
      assert.deepEqual([latin.code, latin.stdout], [2, '']);
      assert.match(latin.stderr, /has bytes that are not UTF-8/);
    }
    const typed = { isTerminal: true, stdin: 'hidden\nhidden\n' };
    assert.equal(await run('user passwd bob', typed), 'bob has a new password\n');
    const different = await run('user passwd bob', { isTerminal: true, stdin: 'hidden\nother\n' });
    assert.match(different, /the two passwords differ/);
    assert.ok(!different.includes('hidden'));
    assert.equal(await run('user add root --new-password-file root.password'), 'root is added\n');
    assert.equal(await run('user list'), 'NAME\nada\nbob\nroot\n');
  });

  test('users must log in after "auth enable", and roles limit what they do', async () => {
    await run('user grant-role ada team');
    assert.equal(await run('user get ada'), 'ROLE\nteam\n');
    assert.match(await run('user grant-role ada captain'), /^1 quorate: there is no role captain\n$/);
    assert.equal(await run('auth status'), 'everybody may do everything\n');
    assert.equal(await run('auth enable'), 'users must log in now\n');
    assert.match(await run('get app/1'), /^1 quorate: the cluster requires a login\. Give a user and/);
    assert.match(await run('get app/1 --user ada'), /^2 quorate: no password given/);
    assert.match(await run('get app/1 --user ada:guess'), /^1 quorate: ada cannot log in: [^\n]*wrong\n$/);
    assert.match(await run('put app/1 x --user ada:secret'), /^OK/);
    const environment = { QUORATE_USER: 'ada', QUORATE_PASSWORD: 'secret' };
    assert.equal(await run('get app/1', { environment }), 'x');
    const denied = /^1 quorate: permission denied to the user ada for the key or prefix "other"\. Ask/;
    assert.match(await run('get other', { environment }), denied);
    assert.match(await run('put other x --user ada:secret'), denied);
    assert.match(
      await run('shell --user ada:secret', { stdin: 'get other\n' }),
      /denied to the user ada for/,
    );
    assert.match(await run('status --user root', { isTerminal: true, stdin: 'r00t\n' }), /leader/);
    const script = { stdin: 'get app/1\nstatus\n' };
    assert.match(await run('shell --user root --password-file root.password', script), /^x\n.*\n.* leader /);
  });

  test('a colon belongs to the name if an option gives the password, and is never guessed at', async () => {
    const root = '--user root:r00t';
    const refused = await run(`user add eve:hunter2 ${root}`, { stdin: 'secret\n' });
    assert.match(refused, /^2 quorate: a name with a colon needs --new-password-file/);
    await run(`user add svc:billing --new-password-file root.password ${root}`);
    await run(`user add svc:mail --no-password ${root}`);
    assert.equal(await run(`user list ${root}`), 'NAME\nada\nbob\nroot\nsvc:billing\nsvc:mail\n');
    const login = '--user svc:billing --password-file root.password';
    assert.match(await run(`get app/1 ${login}`), /denied to the user svc:billing for/);
    assert.equal(await run(`shell ${login}`, { stdin: 'get app/1 --user ada:secret\n' }), 'x\n');
    const asRoot = { stdin: 'get app/1 --user ada:secret\n', environment: { QUORATE_USER: 'root' } };
    assert.equal(await run('shell --password-file root.password', asRoot), 'x\n');
    const unclear = await run('get app/1 --user eve:hunter2', { environment: { QUORATE_PASSWORD: 'r00t' } });
    assert.match(unclear, /^2 quorate: the user has a colon, and QUORATE_PASSWORD is set/);
    assert.doesNotMatch(refused + unclear, /eve|hunter2/);
  });

  test('a password file may have what an editor adds', async () => {
    await writeFile(join(directory, 'ada.password'), Buffer.from('\ufeffsecret\r\n\r\n', 'utf16le'));
    assert.equal(await run('get app/1 --user ada --password-file ada.password'), 'x');
    await writeFile(join(directory, 'latin.password'), 'sécret', 'latin1');
    assert.match(
      await run('get app/1 --user ada --password-file latin.password'),
      /^2 quorate: latin.password has bytes that are not UTF-8/,
    );
    await run('user passwd ada --user root:r00t', { stdin: '\ufeffsecret\r' });
    assert.equal(await run('get app/1 --user ada:secret'), 'x');
  });

  test('the client of the member in this process logs in, too, and comes back after changes', async () => {
    await member.client.put('app/2', 'y');
    await member.client.users.revokeRole('ada', 'team');
    assert.equal((await member.client.get('app/2'))?.text(), 'y');
    await member.client.users.changePassword('root', 'r00t');
    // It is not read to its end, which must not keep the member from closing.
    const snapshot = await member.client.snapshot().next();
    assert.ok(snapshot.value !== undefined && snapshot.value.bytes.length > 0);
    await member.client.authentication.disable();
    assert.equal(await run('get app/2'), 'y');
  });
});
