/** What the framework knows of the system `inference` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';
import { inferenceReport } from './shown/report.ts';

export const inferenceOutline: SystemOutline = {
  name: 'inference',
  about: 'Servers each hold some layers of a language model, and clients generate text on them.',
  report: inferenceReport,
};
