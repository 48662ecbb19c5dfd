/** Steps and observations that are made by hand, for tests that call one handler or one watcher directly. */
import type { Observation, Property } from '../../src/kernel/properties.ts';
import { CopyingStep } from '../../src/kernel/step.ts';

/** A step over the part of a state that the handler under test reads. */
export const stepOver = (state: object, mono = 0) => new CopyingStep(state, { mono });

/** The commands of one type that a step has collected. */
export const issued = ({ commands }, type: string) => commands.filter((command) => command.type === type);

/** The receiver and the kind of each message that a step has sent, as in `worker-00 Ping`. */
export const listSent = (step): string[] => issued(step, 'send').map(({ to, message }) => `${to} ${message.kind}`);

/** The reasons of a step's rejections. */
export const listRejections = (step): string[] => issued(step, 'reject').map(({ reason }) => reason);

/** An observation of a node, whose role is taken from its id. */
export function observed(node: string, kind: string, data: object = {}, honest = true): Observation {
  return { sequence: 0, at: 0, node, role: node.replace(/-\d+$/u, ''), honest, kind, data } as Observation;
}

/** The places of the observations at which a property is violated. */
export function findViolations(property: Property, observations: readonly Observation[]): number[] {
  const state = property.start();
  return [...observations.keys()].filter((place) => {
    const observation = observations[place];
    const isHeard = observation.honest || property.hearsAdversaries === true;
    if (!isHeard || !property.watches.includes(observation.kind)) return false;
    const { applies, holds } = property.observe(state, observation);
    return applies && !holds;
  });
}
