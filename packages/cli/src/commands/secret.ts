import { resolve } from 'node:path';
import type { RotationStep } from '@quorate/certificates/secret';
import { Argument, type Command } from 'commander';
import type { Invocation } from '../invocation.ts';

type Options = { readonly json?: boolean };

const createDescription = `Writes 256 random bits to a new file that only you can read. Copy it to each host, and run the same command on all of them:

  quorate serve --cluster-secret-file cluster.secret --initial-cluster n1=https://10.0.0.1:2380,n2=https://10.0.0.2:2380,n3=https://10.0.0.3:2380

Whoever has the file can become any member or user. Give applications certificates from "quorate certs create --client" instead.`;

const rotateDescription = `Replaces the secret of a running cluster in three steps. "add" adds a new secret, which members trust. After "switch" they sign with it. "finish" drops the old one, and with it every certificate that it has signed.

Change one copy of the file, and copy it to every member after each step. Members read it within ten seconds.`;

const nextSteps: Readonly<Record<RotationStep, string>> = {
  add: 'Then give each application new files from "quorate certs create --overwrite", check "quorate clients", and run the step "switch".',
  switch:
    'When all have read it, and "quorate clients" shows no application with the old secret, run the step "finish".',
  finish: 'They then refuse any earlier secret.',
};

/** `quorate secret`. It loads the library late, because the help does not need it. */
export function addSecret(program: Command, cli: Invocation): void {
  const secret = program
    .command('secret')
    .summary('create and rotate a cluster secret')
    .description('Manages the file from which members derive their certificates for mutual TLS.');
  const print = async (
    options: Options,
    file: string,
    secrets: readonly { readonly id: string }[],
    next: string,
  ): Promise<void> => {
    const ids = secrets.map(({ id }) => id);
    const content = ids.length === 1 ? 'the secret with the id' : 'the secrets with the ids';
    await cli.print(
      options,
      { file, ids },
      `${file} has ${content} ${ids.join(' and ')}.\nCopy it to every member. ${next}\n`,
    );
  };
  secret
    .command('create')
    .summary('create a cluster secret')
    .description(createDescription)
    .argument('<file>', 'the file to create')
    .option('--json', 'print JSON')
    .action(async (file: string, options: Options) => {
      const { createSecretFile } = await import('@quorate/certificates/secret');
      const secrets = await createSecretFile(resolve(cli.context.directory, file));
      await print(options, file, secrets, 'Start them with --cluster-secret-file.');
    });
  secret
    .command('rotate')
    .summary('rotate the secret without downtime')
    .description(rotateDescription)
    .addArgument(new Argument('<step>', 'the step of the rotation').choices(Object.keys(nextSteps)))
    .argument('<file>', 'the file to change')
    .option('--json', 'print JSON')
    .action(async (step: RotationStep, file: string, options: Options) => {
      const { rotateSecretFile } = await import('@quorate/certificates/secret');
      await print(
        options,
        file,
        await rotateSecretFile(resolve(cli.context.directory, file), step),
        nextSteps[step],
      );
    });
}
