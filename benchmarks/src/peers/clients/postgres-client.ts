import assert from 'node:assert/strict';
import { loadLibrary } from './libraries.ts';
import type { StoreClient } from './store-client.ts';

type Access = { readonly port: number; readonly password: string };
type Statement = { readonly name: string; readonly text: string };

type Connection = {
  connect(): Promise<unknown>;
  end(): Promise<void>;
  query(
    statement: string | (Statement & { values: string[] }),
  ): Promise<{ readonly rows: { value: string }[] }>;
  on(event: 'notification' | 'error', listener: (error: unknown) => void): void;
};

const connectionsMax = 32;
const upsert = 'INSERT INTO entries VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = excluded.value';
/** A statement with a name is prepared once on each connection. */
const statements = {
  put: upsert,
  get: 'SELECT value FROM entries WHERE key = $1',
  lock: 'SELECT value FROM entries WHERE key = $1 FOR UPDATE',
  notify: `WITH written AS (${upsert}) SELECT pg_notify('changes', $1)`,
} as const;

/** In the pipeline mode a connection sends a statement before the previous one is answered. Each still commits by itself. */
async function open({ port, password }: Access): Promise<Connection> {
  const { Client } = loadLibrary<{ Client: new (options: object) => Connection }>('pg');
  const connection = new Client({
    host: '127.0.0.1',
    port,
    user: 'bench',
    password,
    database: 'postgres',
    ssl: false,
    pipeline: true,
  });
  // An error of the connection also rejects its queries.
  connection.on('error', () => void connection.end());
  await connection.connect();
  return connection;
}

function execute(
  connection: Connection,
  name: keyof typeof statements,
  ...values: string[]
): ReturnType<Connection['query']> {
  return connection.query({ name, text: statements[name], values });
}

export async function connectPostgres(access: Access, inFlight: number): Promise<StoreClient> {
  const connections = await Promise.all(
    Array.from({ length: Math.min(inFlight, connectionsMax) }, () => open(access)),
  );
  let requests = 0;
  const next = (): Connection => {
    const connection = connections[requests++ % connections.length];
    assert(connection !== undefined);
    return connection;
  };
  return {
    put: (key, { text }) => execute(next(), 'put', key, text),
    get: (key) => execute(next(), 'get', key).then(({ rows }) => rows[0]?.value),
    addOne: async (key) => {
      const connection = next();
      const [, { rows }] = await Promise.all([connection.query('BEGIN'), execute(connection, 'lock', key)]);
      const count = String(Number(rows[0]?.value) + 1);
      await Promise.all([execute(connection, 'put', key, count), connection.query('COMMIT')]);
    },
    watch: async (key, onEvent) => {
      const watcher = await open(access);
      watcher.on('notification', onEvent);
      await watcher.query('LISTEN changes');
      return {
        put: ({ text }) => execute(next(), 'notify', key, text),
        [Symbol.asyncDispose]: () => watcher.end(),
      };
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all(connections.map((connection) => connection.end()));
    },
  };
}

/** Creates the table. Rejects unless all standbys are candidates for the quorum. */
export async function createTable(access: Access, standbys: number): Promise<void> {
  const connection = await open(access);
  try {
    const { rows } = await connection.query(
      "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'quorum' AND state = 'streaming'",
    );
    assert.equal(rows.length, standbys, 'a standby is missing');
    // Free space in each page lets an update stay there, without a change of the index.
    await connection.query(
      'CREATE TABLE IF NOT EXISTS entries (key text COLLATE "C" PRIMARY KEY, value text NOT NULL) WITH (fillfactor = 50)',
    );
  } finally {
    await connection.end();
  }
}
