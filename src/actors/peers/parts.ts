/** The parts of the built-in role `peer`. */
import { chatPart } from './chat.ts';
import type { Part } from './part.ts';
import { workPart } from './work/part.ts';

export const parts: readonly Part[] = [chatPart, workPart];
