import type { Command } from 'commander';
import { clientVariables } from '../command-line/connection/client-variables.ts';
import { exitCodes } from '../command-line/exit-code.ts';
import { buildProgram } from '../command-line/program.ts';

/** What the command offers, from its own declarations, for the list of the public surface. */
export async function surfaceLines(): Promise<string[]> {
  const { stdin, stdout, stderr } = process;
  const program = { file: '', args: [], name: 'quorate' };
  const context = { stdin, stdout, stderr, environment: {}, directory: '.', program };
  return [
    ...commandLines(await buildProgram([], context), 'quorate'),
    ...Object.values(clientVariables).map((name) => `variable ${name}`),
    ...Object.entries(exitCodes).map(([name, { code }]) => `exit-code ${code}: ${name}`),
  ];
}

function commandLines(command: Command, name: string): string[] {
  const values = command.registeredArguments.map((each) => {
    const word = `${each.name().toUpperCase()}${each.variadic ? '...' : ''}`;
    return each.required ? word : `[${word}]`;
  });
  const flags = command.options.flatMap(({ long, short, required, optional, mandatory, argChoices = [] }) => {
    const value = required ? 'value' : optional ? 'optional value' : 'switch';
    return [
      `flag ${name} ${long ?? short}: ${value}${mandatory ? ', required' : ''}`,
      ...(long === undefined || short === undefined ? [] : [`flag ${name} ${short}: ${long}`]),
      ...argChoices.map((choice) => `flag ${name} ${long ?? short} = ${choice}`),
    ];
  });
  return [
    `command ${name}${values.length === 0 ? '' : `: ${values.join(' ')}`}`,
    ...flags,
    ...command.commands.flatMap((each) => [
      ...each.aliases().map((alias) => `command ${name} ${alias}: as ${each.name()}`),
      ...commandLines(each, `${name} ${each.name()}`),
    ]),
  ];
}
