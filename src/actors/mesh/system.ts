/** The mesh: phones that exchange messages over a short-range radio, without internet. */
import type { SystemDefinition } from '../system.ts';
import { meshAdversaries } from './adversaries.ts';
import { phone } from './phone.ts';
import { meshReport } from './report.ts';

export const mesh: SystemDefinition = {
  name: 'mesh',
  about: 'Phones flood, carry and sync messages over a short-range radio, without internet.',
  roles: [phone],
  adversaries: meshAdversaries,
  report: meshReport,
};
