import { describe, expect, it } from 'vitest';
import { defineRole } from '../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../src/authoring/protocols/define.ts';
import { createRegistry, RegistryClash, vocabularyOf } from '../../src/scenario/registry.ts';
import { systemsOf } from '../support/actors/systems-of.ts';
import { registry, roles, training } from './roles.ts';

const worker = roles.find(({ name }) => name === 'worker')!;

describe('the registry', () => {
  it('joins what roles and their protocols bring', () => {
    expect([...registry.roles.keys()]).toEqual(['aggregator', 'bootstrap', 'client', 'gossiper', 'worker']);
    expect([...registry.sections.keys()]).toEqual(['training']);
    expect(registry.properties.get('an update counts once')).toMatchObject({
      standing: 'invariant',
      owner: 'protocol training',
    });
    expect(registry.measures.get('accuracy')?.roundField).toBe('round');
    expect([...registry.records.keys()]).toEqual(['round-closed', 'round-opened', 'rumour-heard', 'update-counted']);
    expect(registry.recordBounds.get('round-opened')?.({ training: { rounds: 7 } })).toEqual({
      field: 'round',
      min: 1,
      max: 7,
    });
    expect(registry.recordBounds.get('round-opened')?.({})).toBeUndefined();
  });

  it('a vocabulary holds only what some roles bring', () => {
    const words = vocabularyOf(registry, ['gossiper']);
    expect([...words.measures.keys()]).toEqual(['honest-service', 'reach']);
    expect(words.sections.size).toBe(0);
  });

  it('prefers the measure of a program to that of the fault flood', () => {
    const measure = { ...training.measures[0]!, name: 'honest-service' };
    const own = defineRole({ ...worker, name: 'other', measures: [measure] });
    expect(createRegistry(systemsOf(roles), [own]).measures.get('honest-service')).toEqual(measure);
  });

  it.each([
    ['a role', () => [worker, defineRole({ ...worker })], /the role "worker"/u],
    [
      'a protocol',
      () => [worker, defineRole({ ...worker, name: 'other', protocols: [defineProtocol({ ...training })] })],
      /the protocol "training"/u,
    ],
    [
      'a measure',
      () => [worker, defineRole({ ...worker, name: 'other', measures: [{ ...training.measures[0]! }] })],
      /the measure "accuracy" of role other is already defined by protocol training/u,
    ],
    [
      'a section',
      () => [defineRole({ ...worker, name: 'other', section: { ...training.section!, key: 'faults' } })],
      /has the name of a built-in scenario key/u,
    ],
  ])('refuses %s of a name that is taken', (_what, definitions, message) => {
    expect(() => createRegistry(systemsOf(definitions()))).toThrow(RegistryClash);
    expect(() => createRegistry(systemsOf(definitions()))).toThrow(message);
  });
});
