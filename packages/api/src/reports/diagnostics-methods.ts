import { type diagnostics, diagnosticsService } from '@quorate/protocol';
import { type HandledMethod, unary } from '../method.ts';

/** Knows the member's release, and examines its disk and its peers. */
export type Diagnostician = {
  readonly version: string;
  make(): Promise<diagnostics.DiagnoseResponse>;
};

/** Quorate's own Diagnostics service, which `quorate status` and `quorate doctor` call. */
export function diagnosticsMethods(diagnosis: Diagnostician): readonly HandledMethod[] {
  const { diagnose, release } = diagnosticsService.methods;
  return [
    unary(diagnose, async () => diagnosis.make()),
    unary(release, async () => ({ version: diagnosis.version })),
  ];
}
