import { defineModel } from 'orrery/checker';

export default defineModel({
  name: 'clock',
  about: 'A hand moves by one or two hours.',
  parameters: { hours: { about: 'the hours of the dial', default: 12, min: 2, max: 24 } },
  build: ({ hours }) => ({
    init: () => [0],
    actions: () => [1, 2],
    next: (hour: number, move: number) => (hour + move) % hours,
    properties: [{ name: 'the hand stays on the dial', kind: 'always', holds: (hour: number) => hour < hours }],
    actionText: (move: number) => `${move} forward`,
  }),
});
