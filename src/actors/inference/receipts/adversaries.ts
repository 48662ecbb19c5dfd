/** A server that bills for more than it did, and a client that does not pay. */
import { defineAdversary } from '../../../authoring/actors/adversaries/define.ts';
import { vault } from '../../../authoring/actors/define.ts';
import { choose } from '../../../kernel/draws.ts';
import { signReceipt, type Signable } from '../../../protocols/inference/receipts/acts.ts';
import type { ServerQuestion } from '../../../protocols/inference/receipts/earnings.ts';
import type { Receipt } from '../../../protocols/inference/receipts/receipt.ts';
import { receiptsTicket } from '../../../protocols/inference/receipts/step.ts';
import { questionIn } from './terms.ts';

const alone = { tap: 'own', overhears: [], copies: 1, reads: {}, start: () => null } as const;

const inflations: readonly ((receipt: Receipt) => Partial<Receipt>)[] = [
  ({ positions, units, amount }) => ({ positions: 2 * positions, units: 2 * units, amount: 2 * amount }),
  ({ units }) => ({ units: units + 1 }),
  ({ amount }) => ({ amount: amount + 1 }),
];

export const overcharger = defineAdversary<null>({
  ...alone,
  name: 'overcharger',
  about:
    'Computes correctly, and signs receipts with more positions, more units or a higher amount than it has earned.',
  roles: ['layer-server'],
  speak(_, command, __, { dice }) {
    if (command.type !== 'vault' || command.calls[0]?.act !== signReceipt.name) return undefined;
    const { client, message } = questionIn(command.ticket) as ServerQuestion;
    const { receipt: honest, keys } = command.calls[0].input as Signable;
    const receipt = { ...honest, ...inflations[choose(dice, 'inflation', inflations.length)]!(honest) };
    const signing = vault(
      [receiptsTicket, { client, message: { ...message, receipt } }],
      signReceipt.call({ receipt, keys }),
    );
    return { say: [signing, { type: 'act', what: 'inflated a receipt' }] };
  },
});

export const nonPayer = defineAdversary<null>({
  ...alone,
  name: 'non-payer',
  about: 'Uses the servers, and withholds every countersignature.',
  roles: ['inference-client'],
  speak: (_, command) =>
    command.type === 'send' && command.message.kind === 'ReceiptCountersigned'
      ? { say: [{ type: 'act', what: 'withheld a countersignature' }] }
      : undefined,
});
