/** The mesh: phones that exchange messages over a short-range radio, without internet. */
import type { SystemDefinition } from '../../authoring/actors/system.ts';
import { meshAdversaries } from './adversaries.ts';
import { meshOutline } from './outline.ts';
import { phone } from './phone.ts';

export const mesh: SystemDefinition = {
  ...meshOutline,
  roles: [phone],
  adversaries: meshAdversaries,
};
