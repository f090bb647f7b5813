/** How a storage command treats an item that exists, or that does not exist. */
export type StorageMode = 'set' | 'add' | 'replace' | 'append' | 'prepend';

/** The reply to a classic command is a line of words. With `noreply` there is no reply, not even for errors. */
export type TextReply = { readonly style: 'text'; readonly isSilent: boolean };

/** The reply to a meta command has a code of two letters, and what the command's flags ask for. */
export type MetaReply = {
  readonly style: 'meta';
  /** The flags of the command in their order, with their tokens, such as `t`, `O123`. */
  readonly flags: readonly string[];
  /** Quiet mode (the flag `q`): the reply is omitted for a successful write, and for a miss of `mg`. */
  readonly isQuiet: boolean;
  /** The key as the client wrote it, maybe in base64. */
  readonly keyText: string;
};

export type Reply = TextReply | MetaReply;

/** Keys are strings with one character for each byte, and times are in memcached's `exptime` format. */
export type Command =
  | GetCommand
  | MetaGetCommand
  | StorageCommand
  | ArithmeticCommand
  | DeleteCommand
  | { readonly kind: 'touch'; readonly key: string; readonly exptime: number; readonly reply: TextReply }
  | { readonly kind: 'debug'; readonly key: string; readonly keyText: string }
  | { readonly kind: 'flush'; readonly delay: number; readonly reply: TextReply }
  | { readonly kind: 'stats'; readonly topic: string }
  | { readonly kind: 'version' }
  | { readonly kind: 'verbosity'; readonly reply: TextReply }
  | { readonly kind: 'no-op' }
  /** Closes the connection, after a last line if there is one. */
  | { readonly kind: 'quit'; readonly line: string | null }
  | RefusedCommand;

/** `get`, `gets`, `gat` and `gats`. */
export type GetCommand = {
  readonly kind: 'get';
  readonly keys: readonly string[];
  readonly wantsCas: boolean;
  /** The new expiry of the items. Null: they keep theirs. */
  readonly exptime: number | null;
};

export type MetaGetCommand = {
  readonly kind: 'meta-get';
  readonly key: string;
  readonly wantsValue: boolean;
  /** The client has the value with this "cas unique" already. */
  readonly knownCas: bigint | null;
  /** The expiry of the empty item that is created on a miss. Null: no item is created. */
  readonly vivify: number | null;
  /** If the item expires in fewer seconds than this, one client is told to recache it. */
  readonly recache: number | null;
  readonly exptime: number | null;
  readonly reply: MetaReply;
};

export type StorageCommand = {
  readonly kind: 'store';
  readonly mode: StorageMode;
  readonly key: string;
  readonly flags: number;
  readonly exptime: number;
  /** Store only if the item has this "cas unique". */
  readonly cas: bigint | null;
  /** Store also if the item is newer than `cas`, and mark it as stale. */
  readonly allowsStale: boolean;
  /** The expiry of the item that `append` and `prepend` create on a miss. Null: no item is created. */
  readonly vivify: number | null;
  readonly data: Uint8Array;
  readonly reply: Reply;
};

export type ArithmeticCommand = {
  readonly kind: 'arithmetic';
  readonly key: string;
  readonly delta: bigint;
  readonly isDecrement: boolean;
  readonly cas: bigint | null;
  /** The item that is created on a miss. Null: no item is created. */
  readonly vivify: { readonly exptime: number; readonly initial: bigint } | null;
  readonly exptime: number | null;
  readonly reply: Reply;
};

export type DeleteCommand = {
  readonly kind: 'delete';
  readonly key: string;
  readonly cas: bigint | null;
  /** Mark the item as stale instead of deleting it. */
  readonly marksStale: boolean;
  /** Delete only the data, the flags and the marks. */
  readonly removesValue: boolean;
  readonly exptime: number | null;
  readonly reply: Reply;
};

/** A command that is not executed. The reason is the reply. */
export type RefusedCommand = {
  readonly kind: 'refused';
  readonly line: string;
  readonly isSilent: boolean;
  /** The item to delete, because its client has tried to replace it and must not find the old data. */
  readonly outdatedKey: string | null;
};

/** A storage command without its data, which follows its line. */
export type StorageHead = Omit<StorageCommand, 'data'>;

export function refused(line: string, isSilent = false): RefusedCommand {
  return { kind: 'refused', line, isSilent, outdatedKey: null };
}
