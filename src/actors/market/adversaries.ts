/**
 * Parties that cheat in the exchange of a leased round for its pay. The ways to cheat in jobs are under
 * `market.strategies`.
 */
import { defineAdversary, type AdversaryDefinition } from '../../authoring/actors/adversaries/define.ts';
import { send } from '../../authoring/actors/define.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { ResultGiven } from '../../protocols/market/home/messages.ts';

const stateless = { tap: 'own', overhears: [], copies: 1, reads: {}, start: () => null } as const;

const withWrongModel = (given: ResultGiven): ResultGiven => ({ ...given, model: given.manifests });

/** `replace` gives what a node of that role gets in place of a round's files. */
function cheatingOwner(
  name: string,
  about: string,
  replace: (given: ResultGiven, role: string | undefined) => ResultGiven | undefined,
): AdversaryDefinition {
  return defineAdversary<null>({
    ...stateless,
    name,
    about,
    roles: ['owner'],
    speak(_, command) {
      if (command.type !== 'send' || command.message.kind !== 'ResultGiven') return undefined;

      const given = replace(command.message as ResultGiven, parseNodeId(command.to)?.role);
      if (given === command.message) return undefined;
      return { say: [...(given ? [send(command.to, given)] : []), { type: 'act', what: 'withheld a model' }] };
    },
  });
}

const falseDisputer = defineAdversary<null>({
  ...stateless,
  name: 'lease-false-dispute',
  about: "Gets each round's files from the owner, and disputes the round nevertheless.",
  roles: ['requester'],
  hear(_, { copy, event }) {
    if (event.type !== 'ResultGiven' || parseNodeId(String(event['from']))?.role !== 'owner') return undefined;

    const message = withWrongModel(event['message'] as ResultGiven);
    return { give: [{ copy, event: { ...event, message } }], say: [{ type: 'act', what: 'denied a model' }] };
  },
});

export const marketAdversaries: readonly AdversaryDefinition[] = [
  cheatingOwner('lease-withhold', 'Records each round on the ledger, and gives its files to no one.', () => undefined),
  cheatingOwner('lease-wrong-files', 'Gives another file than the model that it has recorded.', withWrongModel),
  cheatingOwner('lease-only-auditors', "Gives a round's files only to the auditors of a dispute.", (given, role) =>
    role === 'auditor' ? given : undefined,
  ),
  falseDisputer,
];
