/** Workers that forge their updates. */
import type { AdversaryDefinition } from '../../adversaries/define.ts';
import { forgeryKinds } from './forgery-kinds.ts';
import { forging } from './forging.ts';

export const forgeries: readonly AdversaryDefinition[] = forgeryKinds.map(forging);
