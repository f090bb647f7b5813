import { isReadOnlyTransaction } from '@quorate/kv';
import { kvService, type RequestOp } from '@quorate/protocol';
import type { HttpRequest } from './http-messages.ts';

const { put, deleteRange, txn } = kvService.methods;
const gatewayWrites = /^\/v3(beta)?\/(kv\/(put|deleterange|txn))(\?|$)/;

/**
 * Whether the request writes keys over HTTP/1.1. Pipelined writes of one connection run concurrently, so their routes
 * must enter the `ProposalOrder` before they await anything.
 */
export function isOrderedWrite({ method, url = '', httpVersionMajor }: HttpRequest): boolean {
  if (httpVersionMajor !== 1 || method === 'GET' || method === 'HEAD') return false;
  return url.startsWith('/kv/') || gatewayWrites.test(url);
}

/** Whether an ordered write of the gateway also reads. Such a request runs alone, because its response may be large. */
export function alsoReads(path: string, bytes: Uint8Array): boolean {
  if (path === put.path) return put.request.decode(bytes).prevKv;
  if (path === deleteRange.path) return deleteRange.request.decode(bytes).prevKv;
  const request = txn.request.decode(bytes);
  return isReadOnlyTransaction(request) || [...request.success, ...request.failure].some(mayReturnValues);
}

function mayReturnValues({ request }: RequestOp): boolean {
  if (request?.$case === 'requestPut') return request.requestPut.prevKv;
  if (request?.$case === 'requestDeleteRange') return request.requestDeleteRange.prevKv;
  return request?.$case !== 'requestIncrement';
}
