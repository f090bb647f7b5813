// Every export of the built library imports this before all other code.
import { isSupportedNode, supportedNode } from './supported-node.js';

if (!isSupportedNode(process.versions.node)) {
  throw new Error(`Quorate needs ${supportedNode}, but this is Node.js ${process.versions.node}.`);
}
