/** The places of a chart: all of them, under names that say what they are. */
import { describe, expect, it } from 'vitest';
import { builtinRoles } from '../../../../src/actors/registry.ts';
import { listChartPlaces } from '../../../../src/authoring/actors/chart/places.ts';
import { lamp } from './charts.ts';

describe('the places of a chart', () => {
  const places = listChartPlaces(lamp.machine);

  it('are its states, and those in which it begins', () => {
    expect(places.states).toEqual([
      'light',
      'light.off',
      'light.waiting',
      'light.on',
      'light.broken',
      'wear',
      'wear.new',
      'wear.old',
    ]);
    expect(places.first).toEqual(['light', 'light.off', 'wear', 'wear.new']);
  });

  it('are its transitions, named by source, target, event and guard', () => {
    expect(places.transitions.map(({ name }) => name)).toEqual([
      'light.off → light.broken on press if isWorn',
      'light.off → light.waiting on press',
      'light.waiting → light.on on saved if isSwitch',
      'light.on → light.off on glare if not(isWorn)',
      'light.on → light.off on after soon',
      'wear.new → wear.old on always if isWorn',
    ]);
    expect(places.transitions[1]).toMatchObject({
      source: 'light.off',
      event: 'press',
      guard: null,
      enters: ['light', 'light.waiting'],
    });
  });

  it('are its timers', () => {
    expect(places.timers).toEqual([
      { name: 'after soon at light.on', source: 'light.on', eventType: 'xstate.after.soon.lamp.light.on' },
    ]);
  });

  it.each(builtinRoles.map((role) => [role.name, role] as const))(
    'have names of their own in the chart of the %s',
    (_, { machine }) => {
      const { states, transitions, timers } = listChartPlaces(machine);
      const names = [...states, ...transitions.map(({ name }) => name), ...timers.map(({ name }) => name)];
      expect(new Set(names).size).toBe(names.length);
      for (const { enters } of transitions) for (const state of enters) expect(states).toContain(state);
    },
  );
});
