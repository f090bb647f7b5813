/** The versions of Node.js on which members run, in words. */
export const supportedNode = 'Node.js 22.18 or a later 22, or 24 or newer';

export function isSupportedNode(version) {
  const [major, minor] = version.split('.').map(Number);
  return major >= 24 || (major === 22 && minor >= 18);
}
