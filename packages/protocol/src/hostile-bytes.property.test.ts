import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { methodShapes } from './generated/message-shapes.ts';
import {
  authService,
  clusterService,
  electionService,
  expiringService,
  fastWritesService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
  type MethodDescription,
  operationsService,
  sessionsService,
  watchService,
  WireError,
} from './index.ts';
import { fromJson } from './json/from-json.ts';
import { JsonFormatError } from './json/json-format-error.ts';
import { parseJson } from './json/parse-json.ts';
import { messageLike } from './testing/index.ts';

const numRuns = 2_000 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);

const methods: readonly MethodDescription<unknown, unknown>[] = [
  authService,
  clusterService,
  electionService,
  expiringService,
  fastWritesService,
  kvService,
  leaseService,
  lockService,
  maintenanceService,
  operationsService,
  sessionsService,
  watchService,
].flatMap((service): MethodDescription<unknown, unknown>[] => Object.values(service.methods));

test('whatever bytes come as a request, they are a message or a WireError', () => {
  const bytes = fc.oneof(messageLike, fc.uint8Array({ maxLength: 60 }));
  const property = fc.property(fc.constantFrom(...methods), bytes, ({ request }, input) => {
    let decoded: unknown;
    try {
      decoded = request.decode(input);
    } catch (error) {
      assert.ok(error instanceof WireError, String(error));
      return;
    }
    // What was understood can be said, and means the same.
    const again = request.encode(decoded).finish();
    assert.deepEqual(request.encode(request.decode(again)).finish(), again);
  });
  fc.assert(property, { numRuns });
});

test('whatever text comes to the gateway, it is a message or a JsonFormatError', () => {
  const names = [
    'key',
    'value',
    'range_end',
    'rangeEnd',
    'success',
    'request_range',
    'lease',
    'ID',
    'create_request',
  ];
  const json = fc.letrec((tie) => ({
    value: fc.oneof(
      { depthSize: 'small' },
      fc.constantFrom(
        null,
        true,
        '',
        'YQ==',
        'YQ',
        '-1',
        '1e3',
        '18446744073709551615',
        'EQUAL',
        0,
        -1,
        1.5,
        2 ** 60,
      ),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(fc.constantFrom(...names), tie('value'), { maxKeys: 4 }),
    ),
  })).value;
  const damaged = fc
    .tuple(
      json.map((value) => JSON.stringify(value)),
      fc.nat(),
      fc.constantFrom('', '"', '{', '[', ',', '\\', '\u0000', '9'),
    )
    .map(([text, place, piece]) => {
      const at = place % (text.length + 1);
      return text.slice(0, at) + piece + text.slice(at + (place % 2));
    });
  const text = fc.oneof(
    json.map((value) => JSON.stringify(value)),
    damaged,
    fc.string({ maxLength: 40 }),
  );
  const shapes = Object.values(methodShapes).map(({ request }) => request);
  const property = fc.property(fc.constantFrom(...shapes), text, (shape, input) => {
    try {
      fromJson(shape, parseJson(input));
    } catch (error) {
      assert.ok(error instanceof JsonFormatError, `${shape}: ${String(error)}`);
    }
  });
  fc.assert(property, { numRuns });
});
