/** The verbs that belong to a system. The command line works with any other list, the empty one included. */
// Written by `npm run reference` from src/actors/systems.ts and the folders of the systems. Do not edit.
import { verbs as dataVerbs } from '../apps/learning/cli/data/commands.ts';
import { verbs as privacyVerbs } from '../apps/learning/cli/privacy/commands.ts';
import { verbs as nodeTrainingVerbs } from '../apps/learning/cli/training/commands.ts';
import { verbs as peerVerbs } from '../apps/peers/cli/commands.ts';
import { verbs as chainVerbs } from '../apps/chain/cli/commands.ts';
import { verbs as marketVerbs } from '../apps/market/cli/market/commands.ts';
import { verbs as vmVerbs } from '../apps/market/cli/vm/commands.ts';
import { verbs as fingerprintVerbs } from '../apps/tunnels/cli/capture/commands.ts';
import { verbs as tunnelVerbs } from '../apps/tunnels/cli/tunnel/commands.ts';
import { verbs as inferVerbs } from '../apps/inference/cli/infer/command.ts';
import { verbs as receiptsVerbs } from '../apps/inference/cli/receipts/command.ts';
import { verbs as serveVerbs } from '../apps/inference/cli/serve/command.ts';
import { verbs as readyVerbs } from '../apps/launch/command.ts';
import type { Verbs } from '../terminal/verbs.ts';

export const systemVerbs: Verbs = {
  ...dataVerbs,
  ...privacyVerbs,
  ...nodeTrainingVerbs,
  ...peerVerbs,
  ...chainVerbs,
  ...marketVerbs,
  ...vmVerbs,
  ...fingerprintVerbs,
  ...tunnelVerbs,
  ...inferVerbs,
  ...receiptsVerbs,
  ...serveVerbs,
  ...readyVerbs,
};
