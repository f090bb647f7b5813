import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as protocol from '@quorate/protocol';
import { gatewayRoutes as generatedRoutes } from '@quorate/protocol/json';
import { declarations, gatewayRoutes } from './declarations.ts';

test('every RPC has one declaration, and every route one method', () => {
  const services = Object.values(protocol).filter(
    (value) => typeof value === 'object' && 'serviceName' in value,
  );
  const paths = services.flatMap(({ methods }) => Object.values(methods).map(({ path }) => String(path)));
  assert.deepEqual(declarations.map(({ rpc }) => rpc.path).sort(), paths.sort());
  assert.equal(gatewayRoutes.size, declarations.flatMap(({ routes }) => routes).length);
});

test('@quorate/protocol has the same routes: npm run generate', () => {
  assert.deepEqual(generatedRoutes, Object.fromEntries(gatewayRoutes));
});
