/** Flower: a project's ServerApp and ClientApp run in Python, and these roles carry their messages. */
import type { SystemDefinition } from '../system.ts';
import { flowerOutline } from './outline.ts';
import { superlink } from './superlink.ts';
import { supernode } from './supernode.ts';

export const flower: SystemDefinition = { ...flowerOutline, roles: [superlink, supernode] };
