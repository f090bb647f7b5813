/** The environment variables of commands that send requests to a cluster. Members overlook them (see `unknownVariables`). */
export const clientVariables = {
  endpoints: 'QUORATE_ENDPOINTS',
  cacert: 'QUORATE_CACERT',
  cert: 'QUORATE_CERT',
  key: 'QUORATE_KEY',
  user: 'QUORATE_USER',
  password: 'QUORATE_PASSWORD',
} as const;
