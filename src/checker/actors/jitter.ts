/** Merges the outcomes of a step whose random numbers only stretch delays: timers fire at any time anyway. */
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import { encode } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { toPlain } from '../../kernel/values/rich-values.ts';
import type { Choice } from './choices.ts';

interface Outcome {
  readonly snapshot: number;
  readonly commands: readonly HostedCommand[];
  readonly choices: readonly Choice[];
  /** By id, the longest delay of each timer whose delay differed among the merged outcomes. */
  readonly jittered?: ReadonlyMap<string, number>;
  /** False if the step drew one number, which changed a delay. Of several, any may be meant for something else. */
  readonly hasOtherDraws?: boolean;
}

const exactChoices = ({ choices }: Outcome): Choice[] => choices.filter(({ sample }) => sample === undefined);
const delayOf = (command: HostedCommand | undefined): number => (command?.type === 'arm' ? command.delayUs : 0);

const withoutDelays = ({ snapshot, commands }: Outcome): Uint8Array =>
  encode(toPlain([snapshot, commands.map((command) => (command.type === 'arm' ? command.id : command))]));

/** The first outcome of each group that differs only in delays, and all others as they are. */
export function withoutJitter<Given extends Outcome>(outcomes: readonly Given[]): readonly Given[] {
  if (outcomes.length === 1) return outcomes;
  const groups = Map.groupBy(outcomes, (outcome) => JSON.stringify(exactChoices(outcome)));
  return [...groups.values()].flatMap((group) => {
    const [first, ...others] = group;
    if (first === undefined || others.length === 0) return group;
    const effects = withoutDelays(first);
    if (!others.every((other) => equalBytes(withoutDelays(other), effects))) return group;
    const jittered = first.commands.flatMap((command, index) => {
      const delays = new Set(group.map(({ commands }) => delayOf(commands[index])));
      return command.type === 'arm' && delays.size > 1 ? [[command.id, Math.max(...delays)] as const] : [];
    });
    const choices = exactChoices(first);
    const hasOtherDraws = first.choices.length - choices.length > Math.min(1, jittered.length);
    return [{ ...first, choices, jittered: new Map(jittered), hasOtherDraws }];
  });
}
