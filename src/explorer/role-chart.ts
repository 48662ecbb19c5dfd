/** The statechart of a role in the form that the page draws. */
import { listChartPlaces } from '../authoring/actors/chart/places.ts';
import { listStateShapes } from '../authoring/actors/chart/structure.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { Chart } from './api.ts';

export function chartOf({ name, about, machine }: RoleDefinition): Chart {
  const transitions = listChartPlaces(machine).transitions.map(({ source, event, targets, guard }) => ({
    from: source,
    event,
    targets,
    guard,
  }));
  return { role: name, about, states: listStateShapes(machine), transitions };
}
