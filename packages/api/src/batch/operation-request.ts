import { isReadOnlyTransaction, isSerializableTransaction } from '@quorate/kv';
import {
  type BatchedWrite,
  DeleteRangeRequest,
  DeleteRangeResponse,
  kvService,
  type Operation,
  OperationMethod,
  PutManyRequest,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  WireError,
} from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';

/** The most operations in a message, and the most puts in all of its PUT_MANY. */
export const operationsMax = 4096;

/** A decoded request of an operation. */
export type OperationRequest =
  | { readonly $case: 'range'; readonly range: RangeRequest }
  | { readonly $case: 'putMany'; readonly putMany: PutManyRequest }
  | WriteRequest;

export type ReadRequest = Extract<OperationRequest, { readonly $case: 'range' | 'txn' }>;
export type WriteRequest = NonNullable<BatchedWrite['operation']>;

/** The response to a request, with the same case. */
export type OperationResponse =
  | { readonly $case: 'range'; readonly range: RangeResponse }
  | { readonly $case: 'put'; readonly put: PutResponse }
  | { readonly $case: 'deleteRange'; readonly deleteRange: DeleteRangeResponse }
  | { readonly $case: 'txn'; readonly txn: TxnResponse };

const { methods } = kvService;

/** The paths of the calls that the operations replace. */
export const pathOf: Readonly<Record<OperationRequest['$case'], string>> = {
  range: methods.range.path,
  put: methods.put.path,
  putMany: methods.put.path,
  deleteRange: methods.deleteRange.path,
  txn: methods.txn.path,
};

/** Throws an ApiError if the method is unknown or the request is malformed. */
export function decodeRequest({ method, request }: Operation): OperationRequest {
  try {
    switch (method) {
      case OperationMethod.RANGE:
        return { $case: 'range', range: RangeRequest.decode(request) };
      case OperationMethod.PUT:
        return { $case: 'put', put: PutRequest.decode(request) };
      case OperationMethod.PUT_MANY:
        return { $case: 'putMany', putMany: PutManyRequest.decode(request) };
      case OperationMethod.DELETE_RANGE:
        return { $case: 'deleteRange', deleteRange: DeleteRangeRequest.decode(request) };
      case OperationMethod.TXN:
        return { $case: 'txn', txn: TxnRequest.decode(request) };
    }
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new ApiError(
      'invalid-argument',
      `a request is no valid protobuf message: ${error.message}`,
      'none',
    );
  }
  throw new ApiError('unimplemented', `there is no method ${String(method)} for operations`, 'none');
}

/** The message in a request, as guards get it. */
export function payloadOf(request: OperationRequest): object {
  switch (request.$case) {
    case 'range':
      return request.range;
    case 'put':
      return request.put;
    case 'putMany':
      return request.putMany;
    case 'deleteRange':
      return request.deleteRange;
    case 'txn':
      return request.txn;
  }
}

export function encodeResponse(response: OperationResponse): Uint8Array {
  switch (response.$case) {
    case 'range':
      return RangeResponse.encode(response.range).finish();
    case 'put':
      return PutResponse.encode(response.put).finish();
    case 'deleteRange':
      return DeleteRangeResponse.encode(response.deleteRange).finish();
    case 'txn':
      return TxnResponse.encode(response.txn).finish();
  }
}

export function isRead(request: OperationRequest): request is ReadRequest {
  return request.$case === 'range' || (request.$case === 'txn' && isReadOnlyTransaction(request.txn));
}

export function isSerializable(request: ReadRequest): boolean {
  return request.$case === 'range' ? request.range.serializable : isSerializableTransaction(request.txn);
}

/** Whether the write touches one key and returns no data, so that it can share an entry of the log with others. */
export function isLight(request: WriteRequest): boolean {
  if (request.$case === 'put') return !request.put.prevKv;
  return (
    request.$case === 'deleteRange' &&
    request.deleteRange.rangeEnd.length === 0 &&
    !request.deleteRange.prevKv
  );
}
