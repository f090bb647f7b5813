import { readFileSync } from 'node:fs';
import { join } from 'node:path';

type Schema = {
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
};

/** The values of the Helm chart, and the names of the alerts. */
export function deploymentLines(root: string): string[] {
  const read = (name: string): string => readFileSync(join(root, 'deploy/helm/quorate', name), 'utf8');
  const alerts = read('rules.yaml').matchAll(/^ *- alert: (\w+)/gm);
  return [
    ...valueLines('', JSON.parse(read('values.schema.json')) as Schema),
    ...alerts.map(([, name]) => `alert ${name}`),
  ];
}

function valueLines(path: string, { type, enum: choices = [], properties = {}, items }: Schema): string[] {
  return [
    ...(type === undefined || path === '' ? [] : [`chart-value ${path}: ${[type].flat().join(' | ')}`]),
    ...choices.map((choice) => `chart-value ${path} = ${JSON.stringify(choice)}`),
    ...Object.entries(properties).flatMap(([name, each]) => valueLines(`${path}.${name}`, each)),
    ...(items === undefined ? [] : valueLines(`${path}[]`, items)),
  ];
}
