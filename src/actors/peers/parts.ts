/** The parts of the built-in role `peer`. */
import type { Part } from './part.ts';

export const parts: readonly Part[] = [];
