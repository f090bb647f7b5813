import { once } from 'node:events';
import { createServer } from 'node:http';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import { openMember } from 'quorate';
import { QuorateRateLimitStore } from 'quorate/express-rate-limit';
import { QuorateSessionStore } from 'quorate/express-session';
import { createAdapter } from 'quorate/socket.io';
import { Server } from 'socket.io';

/*
 * Start it three times, as a, b and c, each with a port for HTTP and all with the same secret:
 *
 *   SESSION_SECRET=... node main.ts a 8001 ./data/a a=127.0.0.1:7101 b=127.0.0.1:7102 c=127.0.0.1:7103
 *
 * Open /visit at any of them, kill any one, and go on at another. A real service asks for a login before /settings.
 */

declare module 'express-session' {
  interface SessionData {
    visits: number;
  }
}

const [name = '', port = '', dataDir = '', ...addresses] = process.argv.slice(2);
const members = Object.fromEntries(addresses.map((address) => address.split('=')));
const secret = process.env['SESSION_SECRET'];
if (secret === undefined) throw new Error('set SESSION_SECRET, to the same text for all processes');

const member = await openMember({
  dataDir,
  name,
  members,
  settings: { 'auto-compaction-retention': '5m' },
});
const { client } = member;

// The first call waits until a second process has started.
const greeting = await client.live('settings/greeting', { timeoutMs: 120_000 });

const app = express();
app.use(rateLimit({ windowMs: 86_400_000, limit: 1_000, store: new QuorateRateLimitStore({ client }) }));
app.use(
  session({ store: new QuorateSessionStore({ client }), secret, resave: false, saveUninitialized: false }),
);
app.get('/visit', (request, response) => {
  request.session.visits = (request.session.visits ?? 0) + 1;
  response.json({ greeting: greeting.current?.text() ?? 'Hello', visits: request.session.visits });
});
app.put('/settings/greeting/:text', (request, response, next) => {
  client.put('settings/greeting', request.params.text).then(() => response.end(), next);
});

const http = createServer(app);
const io = new Server(http, { adapter: createAdapter({ client }), transports: ['websocket'] });
io.on('connection', (socket) => socket.on('chat', (text: unknown) => io.emit('chat', text)));

// One of the processes runs the job, and the browsers at all of them hear of it.
const job = await client.schedule('clock', '* * * * * *', ({ dueAt }) => io.emit('time', dueAt), {
  ttlSeconds: 3,
});

await once(http.listen(Number(port), '127.0.0.1'), 'listening');
console.log(`${name} serves http://127.0.0.1:${port}/visit`);
await new Promise((resolve) => process.once('SIGINT', resolve).once('SIGTERM', resolve));
await job.close();
await io.close();
await greeting.close();
await member.close();
