/** Names the file of a failure. A guided hunt loads this without the shrinker. */
import type { Shrunk } from './shrink.ts';

/** Letters of a property's name in the name of a file. */
const slugMax = 60;

/** A failure in a few letters for names of files: `one-model-per-round`, or its class where no property is broken. */
export function slugOf({ shape }: Pick<Shrunk, 'shape'>): string {
  const words = shape.property === '' ? shape.class : shape.property;
  const slug = words
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/gu, '-')
    .replaceAll(/^-|-$/gu, '');
  return slug.slice(0, slugMax).replace(/-$/u, '') || shape.class;
}
