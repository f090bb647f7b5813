import { type diagnostics, diagnosticsService } from '@quorate/protocol';
import { unary, type Method } from '../method.ts';
import { describesMember } from '../rules.ts';

/** Knows the member's release, and examines its disk and its peers. */
export type Diagnostician = {
  readonly version: string;
  make(): Promise<diagnostics.DiagnoseResponse>;
};

const { methods } = diagnosticsService;

/** Quorate's own Diagnostics service, which `quorate status` and `quorate doctor` call. */
export const diagnosticsMethods: readonly Method<{ readonly diagnosis: Diagnostician }>[] = [
  unary({
    rpc: methods.diagnose,
    ...describesMember,
    access: { needs: 'root', knowing: 'anything' },
    effect: 'discloses',
    routes: [],
    handle: ({ diagnosis }) => diagnosis.make(),
  }),
  unary({
    rpc: methods.release,
    ...describesMember,
    routes: [],
    handle: async ({ diagnosis }) => ({ version: diagnosis.version }),
  }),
];
