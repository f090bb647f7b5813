import { describe } from 'node:test';
import { testBucket } from './bucket-contract.ts';
import { MemoryBucket } from './memory-bucket.ts';

describe('a bucket in memory', () => testBucket(async () => new MemoryBucket()));
