import {
  DeleteRangeRequest,
  type PutRequest,
  type PutResponse,
  type RequestOp,
  type ResponseOp,
} from '@quorate/protocol';
import { type Bytes, toBytes } from './bytes.ts';
import type { Comparison } from './compare.ts';
import { type KeyRange, toWireRange } from './key-range.ts';
import { KeyValue } from './key-value.ts';
import {
  type PageOptions,
  type RangePage,
  type ReadOptions,
  toRangePage,
  toRangeRequest,
} from './read-options.ts';
import { QuorateError } from './quorate-error.ts';

/** The options of a put. */
export type PutOptions = {
  /** Attach the key to this lease. Default 0n, which means no lease. */
  readonly lease?: bigint;
  /** Return the previous entry. Default false. */
  readonly previous?: boolean;
  /** Keep the key attached to its lease. The key must exist. */
  readonly keepLease?: boolean;
};

export type PutResult = {
  /** The revision of the put. */
  readonly revision: number;
  /** The previous entry. Null if there was none, or `previous` was not set. */
  readonly previous: KeyValue | null;
  /** The lease that was granted for `ttlSeconds`. 0n without that option. */
  readonly lease: bigint;
};

/** The options of a deletion. */
export type DeleteOptions = {
  /** Return the deleted entries. Default false. */
  readonly previous?: boolean;
};

/** One operation of a transaction. The functions of `operation` make it. */
export type Operation = { readonly wire: RequestOp; readonly isRead: boolean };

/** The result of an operation, with the same kind. */
export type OperationResult =
  | { readonly kind: 'put'; readonly previous: KeyValue | null }
  | { readonly kind: 'delete'; readonly deleted: number; readonly previous: readonly KeyValue[] }
  | ({ readonly kind: 'range' } & RangePage)
  | {
      readonly kind: 'transaction';
      readonly succeeded: boolean;
      readonly results: readonly OperationResult[];
    };

/** The conditions and operations of an inner transaction. `Transaction` explains them. */
export type TransactionParts = {
  readonly conditions?: readonly Comparison[];
  readonly success?: readonly Operation[];
  readonly failure?: readonly Operation[];
};

/** Makes the operations of a transaction. */
export const operation = {
  put(key: Bytes, value: Bytes, options: PutOptions = {}): Operation {
    return {
      wire: { request: { $case: 'requestPut', requestPut: toPutRequest(key, value, options) } },
      isRead: false,
    };
  },

  get(key: Bytes, options: ReadOptions = {}): Operation {
    return operation.range({ key }, options);
  },

  range(range: KeyRange, options: PageOptions = {}): Operation {
    const requestRange = toRangeRequest(range, options);
    return { wire: { request: { $case: 'requestRange', requestRange } }, isRead: true };
  },

  delete(key: Bytes, options: DeleteOptions = {}): Operation {
    return operation.deleteRange({ key }, options);
  },

  deleteRange(range: KeyRange, options: DeleteOptions = {}): Operation {
    const requestDeleteRange = toDeleteRequest(range, options);
    return { wire: { request: { $case: 'requestDeleteRange', requestDeleteRange } }, isRead: false };
  },

  /** A transaction inside a transaction. Its conditions see the state before the outer transaction. */
  transaction(parts: TransactionParts): Operation {
    const { conditions = [], success = [], failure = [] } = parts;
    const requestTxn = {
      compare: conditions.map((condition) => condition.wire),
      success: success.map((each) => each.wire),
      failure: failure.map((each) => each.wire),
    };
    return {
      wire: { request: { $case: 'requestTxn', requestTxn } },
      isRead: [...success, ...failure].every((each) => each.isRead),
    };
  },
} as const;

export function toPutRequest(key: Bytes, value: Bytes, options: PutOptions): PutRequest {
  return {
    key: toBytes(key),
    value: toBytes(value),
    lease: options.lease ?? 0n,
    prevKv: options.previous ?? false,
    ignoreValue: false,
    ignoreLease: options.keepLease ?? false,
  };
}

export function toPutResult({ header, prevKv }: PutResponse): PutResult {
  const previous = prevKv === undefined ? null : new KeyValue(prevKv);
  return { revision: header?.revision ?? 0, previous, lease: 0n };
}

export function toDeleteRequest(range: KeyRange, options: DeleteOptions): DeleteRangeRequest {
  return DeleteRangeRequest.create({ ...toWireRange(range), prevKv: options.previous ?? false });
}

export function toOperationResult(wire: ResponseOp): OperationResult {
  const { response } = wire;
  switch (response?.$case) {
    case 'responsePut': {
      const { prevKv } = response.responsePut;
      return { kind: 'put', previous: prevKv === undefined ? null : new KeyValue(prevKv) };
    }
    case 'responseDeleteRange': {
      const { deleted, prevKvs } = response.responseDeleteRange;
      return { kind: 'delete', deleted, previous: prevKvs.map((each) => new KeyValue(each)) };
    }
    case 'responseRange':
      return { kind: 'range', ...toRangePage(response.responseRange) };
    case 'responseTxn': {
      const { succeeded, responses } = response.responseTxn;
      return { kind: 'transaction', succeeded, results: responses.map(toOperationResult) };
    }
    case undefined:
      throw new QuorateError('server-error', 'the answer lacks the result of an operation', {
        outcome: 'unknown',
      });
  }
}
