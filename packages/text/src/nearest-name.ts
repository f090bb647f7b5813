import { editDistance } from './edit-distance.ts';

/** The most similar of `names`, or null if none is similar. */
export function nearestName(name: string, names: readonly string[]): string | null {
  let nearest: string | null = null;
  let distanceMax = Math.min(3, Math.floor(name.length / 3) + 1);
  for (const candidate of names) {
    const distance = editDistance(name.toLowerCase().replaceAll('_', '-'), candidate);
    if (distance < distanceMax || (distance === distanceMax && nearest === null)) {
      nearest = candidate;
      distanceMax = distance;
    }
  }
  return nearest;
}
