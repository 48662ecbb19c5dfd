/** `orrery soak`. Whether a short soak is flat depends on the machine, so this one has a bug to find. */
import { expect, test } from 'vitest';
import { beginStop } from './stop.ts';

/** The node finishes by itself, which ends the soak long before its time. */
const countdown = `
import { Count, always, protocol, role } from 'orrery';

const ticking = protocol('ticking', { messages: {}, observations: { ticked: { left: Count } } });

export const countdown = role('countdown', {
  protocol: ticking,
  concludes: true,
  properties: [always('a tick is left', { protocol: ticking, on: { ticked: ({ left }) => left > 0 } })],
  state: { left: 2 },
  start: (node) => node.every('50ms', 'tick'),
  timers: {
    tick(node) {
      node.observe('ticked', { left: node.state.left });
      if (node.state.left === 0) node.finish();
      else node.set({ left: node.state.left - 1 });
    },
  },
});
`;

test('soak: the work of a live node is counted, and its broken property is found', async () => {
  const shell = beginStop();
  shell.write('package.json', '{ "type": "module" }');
  shell.write('countdown.ts', countdown);
  shell.write(
    'countdown.yaml',
    JSON.stringify({
      name: 'countdown',
      roles: { countdown: './countdown.ts' },
      nodes: { countdown: 1 },
      expect: [{ sometimes: 'ticked' }],
    }),
  );
  const finding = { class: 'fail', message: expect.stringContaining('"a tick is left"') };
  expect(await shell.json('soak countdown.yaml --for 10m --fault-every off --seed 1 --out soak', 20)).toMatchObject({
    verdict: 'fail',
    findings: expect.arrayContaining([expect.objectContaining(finding)]),
    networks: [{ nodes: 1, work: [{ kind: 'ticked', count: 3 }] }],
  });
  expect(shell.read('soak/report.html')).toContain('a tick is left');
});
