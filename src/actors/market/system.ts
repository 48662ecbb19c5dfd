/** The market: strangers train for money on the chain, and cheating does not pay. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { marketAdversaries } from './adversaries.ts';
import { auditor } from './auditor.ts';
import { marketTab } from './explorer.ts';
import { marketplace } from './marketplace.ts';
import { marketOutline } from './outline.ts';
import { owner } from './owner.ts';
import { provider } from './provider.ts';
import { requester } from './requester.ts';

export const market: SystemDefinition = {
  ...marketOutline,
  roles: [requester, provider, auditor, owner, marketplace],
  adversaries: marketAdversaries,
  view: marketTab,
};
