const needsDocker = 'needs a Docker engine; npm run suite -- containers takes the same steps';
const needsRoot = 'needs root; installation.long.test.ts takes the same steps on a private host';

/** The blocks of the guides that no test can run: the page, a text in the block, and the reason. */
export const blocksNotRun = [
  ['deploy/kubernetes/README.md', 'kubectl exec', 'needs a node with a kubelet'],
  ['docs/operating/containers.md', 'compose down', needsDocker],
  ['docs/operating/containers.md', '--profile five', needsDocker],
  ['docs/getting-started/scenarios.md', 'compose kill', needsDocker],
  ['docs/getting-started/install.md', 'apt install', needsRoot],
  ['docs/operating/members.md', 'systemctl restart', needsRoot],
  ['examples/README.md', 'failover', 'runs until Ctrl-C; example-demos.test.ts runs it with --demo'],
  ['packages/console/README.md', 'api.call', 'is a part of a page in the browser'],
  ['packages/playground/README.md', 'npm run playground', 'serves at fixed ports until Ctrl-C'],
  ['packages/replica/README.md', 'openMember', 'leaves the options to the reader'],
] as const;
