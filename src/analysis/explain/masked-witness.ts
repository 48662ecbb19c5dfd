/** Keeps the credentials of programs out of an explanation. They are masked before any text is shortened. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Traffic } from '../../programs/wire/traffic.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';

/** Passes on masked observations and calls, and adds what is sent to `traffic`. Without that, it changes nothing. */
export function maskWitness(witness: Witness, programs: ReadonlySet<NodeId>, traffic: Traffic | undefined): Witness {
  if (traffic === undefined) return witness;

  const mask = <Data>(node: NodeId, data: Data): Data => (programs.has(node) ? traffic.masker.maskValue(data) : data);
  return {
    input: (step, at, node, input, cause) => {
      witness.input(step, at, node, input.event.type === 'operation' ? mask(node, input) : input, cause);
    },
    command: (step, node, command, frame) => {
      if (command.type === 'send') traffic.addMessage(command.message);
      witness.command(step, node, command, frame);
    },
    observed: (observation) => witness.observed({ ...observation, data: mask(observation.node, observation.data) }),
    fate: (...given) => witness.fate(...given),
    hit: (...given) => witness.hit(...given),
    lifeChanging: (memory) => witness.lifeChanging?.(memory),
  };
}
