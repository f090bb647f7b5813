/** A method of the API by its path below `/v3/`. The types are those of its JSON; nobody sets the two properties. */
export type Method<Request, Response> = {
  readonly path: string;
  /** After this time without an answer, the call fails. Default: never, or a minute behind a balancer. */
  readonly timeoutMs?: number;
  /** For a watch behind a balancer, where nothing else shows that its member hangs: it ends after so long without a message. */
  readonly quietMaxMs?: number;
  /** For a path that may also write, such as that of transactions: these requests never do. Default: by the path. */
  readonly onlyReads?: true;
  /** It is sent while other calls wait for a login. */
  readonly isLogin?: true;
  readonly request?: Request;
  readonly response?: Response;
};

export function method<Request, Response>(
  path: string,
  options: Pick<Method<Request, Response>, 'timeoutMs' | 'quietMaxMs' | 'onlyReads' | 'isLogin'> = {},
): Method<Request, Response> {
  return { path, ...options };
}

const readingPath =
  /(^|\/)(range|rangestream|watch|get|list|timetolive|queues|status|usage)$|^quorate\/(browse|reports)\//;

/** Whether the method changes nothing, so that a call without an answer may be sent again. */
export function onlyReads(called: Method<unknown, unknown>): boolean {
  return called.onlyReads ?? readingPath.test(called.path);
}
