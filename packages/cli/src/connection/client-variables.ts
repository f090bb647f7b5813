/** The environment variables of commands that send requests to a cluster. Members have others. */
export const clientVariables = {
  endpoints: 'QUORATE_ENDPOINTS',
  cacert: 'QUORATE_CACERT',
  cert: 'QUORATE_CERT',
  key: 'QUORATE_KEY',
  user: 'QUORATE_USER',
  password: 'QUORATE_PASSWORD',
  /** For bin/pinned-node.js. */
  noNodeDownload: 'QUORATE_NO_NODE_DOWNLOAD',
} as const;
