import { setTimeout as sleep } from 'node:timers/promises';
import { InjectQueue, Processor, WorkerHost } from '@nestjs/bullmq';
import { CacheInterceptor } from '@nestjs/cache-manager';
import { Body, Controller, Get, Post, UseGuards, UseInterceptors } from '@nestjs/common';
import { ThrottlerGuard } from '@nestjs/throttler';
import { type Job, Queue } from 'bullmq';

type Mail = { readonly to: string };

@Controller('mails')
export class MailController {
  constructor(@InjectQueue('mail') readonly queue: Queue<Mail>) {}

  /** Answers when the job is on the disk. */
  @Post()
  async add(@Body('to') to: string): Promise<{ id?: string }> {
    const { id } = await this.queue.add('welcome', { to });
    return { id };
  }

  @Get('report')
  @UseGuards(ThrottlerGuard)
  @UseInterceptors(CacheInterceptor)
  async report(): Promise<{ madeAt: string; sent: number }> {
    return { madeAt: new Date().toISOString(), sent: await this.queue.getCompletedCount() };
  }
}

// The job of a killed process runs again. By default, BullMQ fails a job the second time that this happens.
@Processor('mail', { concurrency: 10, maxStalledCount: 5 })
export class MailProcessor extends WorkerHost {
  async process(job: Job<Mail>): Promise<string> {
    const { to } = job.data;
    if (!to.includes('@')) throw new Error(`${to} is not an address`);
    await job.log(`sending to ${to}`);
    await sleep(200); // A real service sends the mail here.
    return `sent to ${to}`;
  }
}
