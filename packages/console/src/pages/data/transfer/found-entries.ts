type Fields = Readonly<Record<string, unknown>>;

/** An object of a file that stands for a key and its value. */
export type FoundEntry = {
  readonly entry: Fields;
  /** Where it is, for messages. */
  readonly place: string;
  /** Whether a command or the gateway has printed it. Then its key and value are base64. */
  readonly isOutput: boolean;
  /** Whether it is in an answer that a limit has cut off. */
  readonly isPartial: boolean;
};

/** The fields that lead to entries in the answers of etcdctl, the gateway and `quorate`, also to transactions. */
const containers = [
  'kvs',
  'result',
  'range_response',
  'responses',
  'Response',
  'response_range',
  'ResponseRange',
  'response_txn',
  'results',
  'get',
  'txn',
];

/** The fields that only an entry in an answer has. */
const outputFields = ['keyText', 'create_revision', 'mod_revision', 'createRevision', 'modRevision'];

/** The entries in a JSON value. Throws an error if it is neither an entry, nor a list of them, nor an answer to a get. */
export function* foundEntries(value: unknown, place: string): Generator<FoundEntry> {
  const items = Array.isArray(value) && value.length > 0 ? (value as unknown[]) : null;
  for (const [index, item] of (items ?? [value]).entries()) {
    const at = items === null ? place : `${place}, [${index}]`;
    if (isObject(item) && !('key' in item) && isAnswer(item)) yield* entriesOfAnswer(item, at, false);
    else yield entryOf(item, at, false, false);
  }
}

function isAnswer(value: Fields): boolean {
  return ['header', 'Header', 'revision', 'error', 'code', ...containers].some((name) => name in value);
}

function* entriesOfAnswer(answer: Fields, place: string, hasHeader: boolean): Generator<FoundEntry> {
  if ('error' in answer || 'code' in answer) {
    throw new Error(
      `${place} is an error, not keys: ${JSON.stringify(answer['message'] ?? answer['error'])}`,
    );
  }
  if (['events', 'Events', 'prev_kv', 'prev_kvs'].some((name) => name in answer)) {
    throw new Error(`${place} has changes of keys; import the output of a get`);
  }
  const isOutput = hasHeader || 'header' in answer;
  for (const name of containers) {
    const content = answer[name];
    const items = Array.isArray(content) ? (content as unknown[]) : [content];
    const isPartial = answer['more'] === true || Number(answer['count']) > items.length;
    for (const [index, item] of items.entries()) {
      const at = `${place}, ${name}${Array.isArray(content) ? `[${index}]` : ''}`;
      if (name === 'kvs' && Array.isArray(content)) yield entryOf(item, at, isOutput, isPartial);
      else if (isObject(item)) yield* entriesOfAnswer(item, at, isOutput);
    }
  }
}

function entryOf(entry: unknown, place: string, hasHeader: boolean, isPartial: boolean): FoundEntry {
  if (!isObject(entry)) throw new Error(`${place} is not like {"key":"color","value":"blue"}`);
  return { entry, place, isOutput: hasHeader || outputFields.some((name) => name in entry), isPartial };
}

export function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null;
}
