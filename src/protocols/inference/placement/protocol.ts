/** The protocol of placement. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { placementInvariants, placementPhrases } from './invariants.ts';
import { placementMessages, serverRole } from './messages.ts';
import { placementSection } from './options.ts';

export const placementProtocol = defineProtocol({
  name: 'placement',
  about:
    'Servers divide the layers of a model among themselves by memory, speed and links, and fetch weights from each other.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any servers, while the others have the memory for all layers and some server has their weights',
    byzantine:
      'servers that offer what they lack, once a client reports them, and servers that keep changing their figures',
    liars: [serverRole, 'inference-client'],
  },
  messages: placementMessages,
  records: {
    'layers-planned':
      'a server took a `plan` with this `potential`; `epoch` counts the changes of the servers that it plans for',
    'layers-served':
      'a server now serves the layers `from` to `to` (exclusive; none if equal) of so many `layers`, in `memoryBytes`',
    'layers-lack-memory': 'the servers that one sees can hold only `covered` of the `layers`; `words` has the figures',
    'layers-misconfigured':
      'the settings of a `server` promise more than its device has, as `words` say; it offers what it has',
    'layers-not-loaded': 'a `server` failed to load its span, as `words` say, and offers less memory',
    'layers-doubted':
      'a node learned that a `server` does not serve its layers: `reason`, reported `by` whom, and `words`',
    'layer-server-lost': 'a node no longer hears a `server`',
    'layer-server-flaps': 'a `server` changes its figures so often that plans leave it out, unless the model needs it',
    'weights-fetched':
      'a server got the blob `sha256` of so many `bytes` from a `holder`; `isSource` if that started with all weights',
    'weights-not-fetched': 'a `holder` did not give the blob `sha256`; `reason` is refused, late or lost',
  },
  section: placementSection,
  invariants: placementInvariants,
  phrases: placementPhrases,
  measures: [],
});
