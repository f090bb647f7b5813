import { useLayoutEffect } from 'preact/hooks';
import { guardUnsaved } from '../navigation/location.ts';

/**
 * While `isDirty`, the user is asked before a reload, a change of the address or a logout. To go elsewhere after a save
 * without that question, set the state behind `isDirty` first.
 */
export function useUnsaved(isDirty: boolean): void {
  useLayoutEffect(() => (isDirty ? guardUnsaved() : undefined), [isDirty]);
}
