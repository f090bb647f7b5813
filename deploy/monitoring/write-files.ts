import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildDashboard } from './dashboard.ts';

const rulesFile = join(import.meta.dirname, 'rules.yaml');
const notice = '# Generated from deploy/monitoring/rules.yaml by "npm run generate".\n';

/** The generated files and their content, by path. */
export function generatedFiles(): ReadonlyMap<string, string> {
  const rules = readFileSync(rulesFile, 'utf8');
  return new Map([
    [join(import.meta.dirname, 'dashboard.json'), `${JSON.stringify(buildDashboard(), null, 2)}\n`],
    [join(import.meta.dirname, '../kubernetes/monitoring/prometheus-rule.yaml'), prometheusRule(rules)],
    [join(import.meta.dirname, '../helm/quorate/rules.yaml'), notice + rules.slice(rules.indexOf('groups:'))],
  ]);
}

/** The same rules for the Prometheus Operator. */
function prometheusRule(rules: string): string {
  const groups = rules.slice(rules.indexOf('groups:')).replace(/^(?=.)/gm, '  ');
  return `${notice}apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: quorate
spec:
${groups}`;
}

if (import.meta.main) {
  for (const [path, content] of generatedFiles()) writeFileSync(path, content);
}
