/** Altered charts: one place is changed, everything else steps as before. */
import { describe, expect, it } from 'vitest';
import { alterRole } from '../../../../src/authoring/actors/chart/altered.ts';
import type { RoleDefinition } from '../../../../src/authoring/actors/define.ts';
import { step } from '../../../../src/host/step.ts';
import type { ChartSnapshot, HostedCommand } from '../../../../src/host/stepper/stepper.ts';
import type { InputEvent } from '../../../../src/kernel/contract.ts';
import { inputOf, startedSnapshot } from '../../../support/actors/planted-role.ts';
import { lamp } from './charts.ts';

/** Steps a lamp through events; gives where it stands and what the last step asked for. */
function after(
  role: RoleDefinition,
  ...events: readonly InputEvent[]
): { value: ChartSnapshot['value']; types: readonly string[] } {
  let snapshot = startedSnapshot(role);
  let commands: readonly HostedCommand[] = [];
  for (const event of events) ({ snapshot, commands } = step(role, 'planted-00', snapshot, inputOf(event)));
  return { value: snapshot.value, types: commands.map(({ type }) => type) };
}

const press: InputEvent = { type: 'press' };
const saved: InputEvent = { type: 'saved', key: 'switch/0', ticket: 'mine' };
const soon: InputEvent = { type: 'xstate.after.soon.lamp.light.on' };

describe('an altered chart', () => {
  it('has a guard that always answers in one way', () => {
    const worn = 'light.off → light.broken on press if isWorn';
    expect(after(alterRole(lamp, { kind: 'guard', transition: worn, answer: true }), press).value).toMatchObject({
      light: 'broken',
    });
    const waits = 'light.waiting → light.on on saved if isSwitch';
    const deaf = alterRole(lamp, { kind: 'guard', transition: waits, answer: false });
    expect(after(deaf, press, saved).value).toMatchObject({ light: 'waiting' });
    const foreign: InputEvent = { type: 'saved', key: 'other', ticket: '' };
    const eager = alterRole(lamp, { kind: 'guard', transition: waits, answer: true });
    expect(after(eager, press, foreign).value).toMatchObject({ light: 'on' });
  });

  it('has a timer that is armed, and brings nothing about', () => {
    expect(after(lamp, press, saved, soon).value).toMatchObject({ light: 'off' });
    const dropped = alterRole(lamp, { kind: 'timer', timer: 'after soon at light.on' });
    expect(after(dropped, press, saved).types).toContain('arm');
    expect(after(dropped, press, saved, soon).value).toMatchObject({ light: 'on' });
  });

  it('takes a save for done at once, with the commands that waited behind it, and does not hear the disk', () => {
    expect(after(lamp, press)).toMatchObject({ value: { light: 'waiting' }, types: ['save'] });
    const hasty = alterRole(lamp, { kind: 'save', records: 'switch' });
    expect(after(hasty, press)).toMatchObject({ value: { light: 'on' }, types: ['save', 'send', 'arm'] });
    expect(after(hasty, press, saved)).toMatchObject({ value: { light: 'on' }, types: [] });
    const other = alterRole(lamp, { kind: 'save', records: 'other' });
    expect(after(other, press, saved)).toMatchObject({ value: { light: 'on' }, types: ['send', 'arm'] });
  });

  it('is a copy: the role that it was made from is as it was', () => {
    alterRole(lamp, { kind: 'guard', transition: 'light.off → light.broken on press if isWorn', answer: true });
    alterRole(lamp, { kind: 'timer', timer: 'after soon at light.on' });
    expect(after(lamp, press, saved, soon).value).toMatchObject({ light: 'off' });
  });

  it('is altered where there is something to alter', () => {
    const unguarded = { kind: 'guard', transition: 'light.off → light.waiting on press', answer: true } as const;
    expect(() => alterRole(lamp, unguarded)).toThrow(/no guarded transition/u);
    expect(() => alterRole(lamp, { kind: 'timer', timer: 'after tea at light.on' })).toThrow(
      /the timer "after tea at light.on"/u,
    );
  });
});
