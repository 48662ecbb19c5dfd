/** What users are told about each carrier. test/tunnel/disguise/labels.test.ts fails if a label claims more than the recordings show. */
import type { CarrierName } from '../carriers/carrier.ts';
import type { Shaping } from './shaping.ts';

/** The kinds of ordinary traffic that were recorded. */
export const ordinaryKinds = {
  'pages-http1': 'page loads of Chromium over HTTP/1.1',
  'pages-h2': 'page loads of Chromium over HTTP/2',
  'pages-h3': 'page loads of Chromium over HTTP/3',
  'editor-browser': 'a WebSocket editor in Chromium',
  'editor-node': 'a WebSocket editor in Node.js',
  'feed': 'an event feed in Chromium',
  'look-ups': 'DNS look-ups of c-ares',
} as const;
export type OrdinaryKind = keyof typeof ordinaryKinds;

export interface Label {
  readonly isRecognisable: boolean;
  /** The only traffic from which the classifier could not tell the carrier. */
  readonly resembles?: OrdinaryKind;
  readonly text: string;
}

/** A row needs recordings in which the whole confidence interval lies within the bound. No carrier has earned one. */
const resemblances: readonly (readonly [CarrierName, Shaping, OrdinaryKind])[] = [];

export function labelOf(carrier: CarrierName, shaping: Shaping): Label {
  const resembles = resemblances.find((row) => row[0] === carrier && row[1] === shaping)?.[2];
  if (resembles === undefined) return { isRecognisable: true, text: 'recognisable by the sizes and times of its packets' };
  const text = `resembles ${ordinaryKinds[resembles]} in the sizes and times of its first seconds; recognisable among other traffic`;
  return { isRecognisable: false, resembles, text };
}
