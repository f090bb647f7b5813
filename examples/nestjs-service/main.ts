/**
 * A NestJS service whose queue, rate limit and cache are in one store, which all its processes share. In a copy of this folder:
 *
 *     npm install /path/to/quorate-VERSION.tgz && npm run build
 *     export DATA_DIR=~/mail-data
 *     npm start # or: pm2 start dist/main.js --instances 4 --kill-timeout 10000 --listen-timeout 30000
 *     curl 127.0.0.1:3000/mails -d to=ada@example.com
 *
 * bull-board is at http://127.0.0.1:3000/queues. A real service asks for a login there.
 */
import { once } from 'node:events';
import { BullMQAdapter } from '@bull-board/api/bullMQAdapter';
import { ExpressAdapter } from '@bull-board/express';
import { BullBoardModule } from '@bull-board/nestjs';
import { BullModule } from '@nestjs/bullmq';
import { CacheModule } from '@nestjs/cache-manager';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { hours, ThrottlerModule } from '@nestjs/throttler';
import { setDefaultBackendFactory } from 'bullmq';
import { Keyv } from 'keyv';
import { openMember } from 'quorate';
import { quorateBackend } from 'quorate/bullmq';
import { QuorateKeyv } from 'quorate/keyv';
import { QuorateThrottlerStorage } from 'quorate/nestjs-throttler';
import { MailController, MailProcessor } from './mail.ts';

const { DATA_DIR: dataDir, PORT: port = 3000 } = process.env;
if (dataDir === undefined) throw new Error('set DATA_DIR to an absolute path');

const member = await openMember({ dataDir, shared: true, thread: true });
const { client } = member;
// Set the factory before Nest makes the queues, or they connect to Redis.
setDefaultBackendFactory(quorateBackend({ client }));

@Module({
  imports: [
    BullModule.forRoot({
      connection: {},
      defaultJobOptions: { removeOnComplete: { age: 86_400 }, removeOnFail: 1_000 },
    }),
    BullModule.registerQueue({ name: 'mail' }),
    BullBoardModule.forRoot({
      route: '/queues',
      adapter: ExpressAdapter,
      boardOptions: { uiConfig: { hideRedisDetails: true } },
    }),
    BullBoardModule.forFeature({ name: 'mail', adapter: BullMQAdapter }),
    ThrottlerModule.forRoot({
      throttlers: [{ limit: 100, ttl: hours(1) }],
      storage: new QuorateThrottlerStorage({ client }),
    }),
    CacheModule.register({ stores: [new Keyv({ store: new QuorateKeyv({ client }) })], ttl: hours(1) }),
  ],
  controllers: [MailController],
  providers: [MailProcessor],
})
class AppModule {}

const app = await NestFactory.create(AppModule);
await app.listen(port, '127.0.0.1');

// The member closes last, because closing workers still finish their jobs. So do not call `enableShutdownHooks`,
// which ends the process without closing the member.
const reason = await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM'), member.failed]);
if (reason instanceof Error) console.error(reason);
await app.close();
await member.close();
process.exit(reason instanceof Error ? 1 : 0);
