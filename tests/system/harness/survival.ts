import { BackgroundWriter } from './background-writer.ts';
import { step } from './steps.ts';
import type { TestCluster } from './test-cluster.ts';

/** Kills one member after the other during writes, and asserts that no acknowledged write is lost. */
export async function surviveKillsInTurn(cluster: TestCluster): Promise<void> {
  const writer = new BackgroundWriter(cluster.client, 'in-turn');
  for (const member of cluster.members) {
    await writer.progress(20);
    await member.kill();
    step(`${member.name} is killed after ${writer.acknowledged.size} acknowledged writes.`);
    await writer.progress(20);
    member.start();
    step(`${member.name} is started again after ${writer.acknowledged.size}.`);
    await cluster.leader();
  }
  await concludeWrites(writer, cluster);
}

/** Kills all members together, twice, during writes, and asserts that no acknowledged write is lost. */
export async function surviveKillsOfAll(cluster: TestCluster): Promise<void> {
  const writer = new BackgroundWriter(cluster.client, 'together');
  for (let round = 0; round < 2; round += 1) {
    await writer.progress(50);
    await Promise.all(cluster.members.map((member) => member.kill()));
    step(`All members are killed together after ${writer.acknowledged.size} acknowledged writes.`);
    await cluster.startAll();
  }
  await concludeWrites(writer, cluster);
}

async function concludeWrites(writer: BackgroundWriter, cluster: TestCluster): Promise<void> {
  await writer.progress(20);
  await writer.stop();
  writer.assertContained(await cluster.agreedContent());
  step(`All members have the same data, with all ${writer.acknowledged.size} acknowledged writes.`);
}
