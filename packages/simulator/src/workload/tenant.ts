import { operation, QuorateError, type QuorateErrorCode } from '@quorate/client';
import { kvService, TxnRequest } from '@quorate/protocol';
import { outcomeOf, type Program } from './programs.ts';
import { deleteOperation, putOperation } from './requests.ts';

/** A put that a tenant has begun. No other put of the run has the same value. */
export type TenantPut = {
  readonly key: string;
  readonly value: string;
  outcome: 'done' | 'none' | 'unknown';
  code: QuorateErrorCode | null;
};

/** The most puts of a run, so that its history can be checked quickly. */
const putsMax = 300;
const tenantPrefixes = ['tenants/a/', 'tenants/a/x/', 'tenants/b/'];
/** Other programs expect no refusals, so their quotas only count. */
const countedPrefixes = ['l', 'apps/', 'counters/', 'typed/', 'schedule/'];

/** Changes keys below the tenants' prefixes in every way. Returning makes the simulator kill this process. */
export async function actAsTenant(program: Program, puts: TenantPut[]): Promise<void> {
  const { client, process, random } = program;
  const drawKey = (): string => `${random.pick(tenantPrefixes)}${random.integer(5)}`;
  const drawCounter = (): string => `${random.pick(tenantPrefixes)}sum`;
  const put = async (
    send: (key: string, value: string) => Promise<unknown>,
    key = drawKey(),
  ): Promise<void> => {
    const value = `${puts.length}:`.padEnd(random.pick([0, 0, 6, 12, 30, 70]), '.');
    const call: TenantPut = { key, value, outcome: 'unknown', code: null };
    puts.push(call);
    const answer = await outcomeOf(send(key, value));
    if (answer instanceof QuorateError) [call.outcome, call.code] = [answer.outcome, answer.code];
    else if (answer !== null) call.outcome = 'done';
  };
  const plainPut = async (): Promise<void> => put(async (key, value) => client.put(key, value));
  const marked = async (): Promise<void> =>
    put(async (key, value) => {
      const success = [putOperation(key, value), deleteOperation(`${drawKey()}/moved`)];
      return process.ask(
        kvService.methods.txn,
        TxnRequest.create({ success, reserveLevel: random.pick([1, 2]) }),
      );
    });
  const acts: readonly (() => Promise<unknown>)[] = [
    plainPut,
    marked,
    marked,
    async () => Promise.all(Array.from({ length: random.between(2, 5) }, plainPut)),
    async () => put(async (key, value) => client.set(key, value)),
    async () => put(async (key, value) => client.put(key, value, { ttlSeconds: 1 })),
    async () => {
      const from = drawKey();
      const others = [operation.delete(from), operation.increment(drawCounter(), 7)];
      const move = async (key: string, value: string): Promise<unknown> =>
        client
          .transaction()
          .then(operation.put(key, value), ...others)
          .commit();
      return put(move, `${from}/moved`);
    },
    async () => {
      const lease = await client.grantLease({ ttlSeconds: 2 });
      await put(async (key, value) => client.put(key, value, { lease: lease.id }));
      await lease.revoke();
    },
    async () => client.increment(drawCounter(), random.pick([9, -200, 5000])),
    async () => (random.chance(0.5) ? client.delete(drawKey()) : client.remove(drawKey())),
    async () => client.deleteRange({ prefix: random.chance(0.3) ? random.pick(tenantPrefixes) : drawKey() }),
  ];
  for (;;) {
    await process.sleep(random.exponential(120));
    if (puts.length >= putsMax) continue;
    if (random.chance(0.05)) process.clock.setTimer(random.exponential(3), () => process.breakConnections());
    if ((await outcomeOf(random.pick(acts)())) instanceof QuorateError && random.chance(0.1)) return;
  }
}

/** Sets, changes and removes quotas: those of the tenants, of the clients of keys, and of the other programs. */
export async function changeQuotas(
  { client, process, random }: Program,
  changeMeanMs: number,
): Promise<void> {
  for (;;) {
    await process.sleep(random.exponential(changeMeanMs));
    const prefix = random.pick([
      ...tenantPrefixes,
      'tenants/',
      'tenants/',
      'k',
      'k1',
      random.pick(countedPrefixes),
    ]);
    const limits = countedPrefixes.includes(prefix)
      ? { maxKeys: 1e9 }
      : random.pick([
          { maxBytes: random.between(0, 400) },
          { maxBytes: random.between(100, 400), maxKeys: random.between(0, 20) },
          { maxKeys: random.between(0, 20) },
        ]);
    // Does not wait for the first count, so that other changes meet it.
    void outcomeOf<unknown>(
      random.chance(0.35) ? client.quotas.remove(prefix) : client.quotas.set(prefix, limits),
    );
  }
}
