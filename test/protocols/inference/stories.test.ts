import { describe, expect, it } from 'vitest';
import { asking, killed, pausesBriefly, server, story, wrapped } from '../../support/inference/inference-stories.ts';

describe('a network of layer servers', () => {
  it('replaces a dead server by two with other boundaries, and convicts a Byzantine one, without changing the text', async () => {
    const spans = [`placement.servers.${server(2)}.layers=[0, 6]`, `placement.servers.${server(5)}.layers=[6, 8]`];
    const { verdict, of } = await story([...spans, killed(3), wrapped('false-activations', 0), pausesBriefly]);
    expect(verdict.findings).toEqual([]);
    expect(of('inference-split')).toMatchObject([{ from: 4, to: 8, cuts: [6] }]);
    expect(of('inference-convicted')).toMatchObject([{ server: server(0), reason: 'outvoted' }]);
    expect(
      of('inference-text')
        .flatMap(({ texts }) => texts)
        .join(''),
    ).toMatch(/^ a clockwork model of the solar system\./u);
  });

  it('releases a forged token when verification is off', async () => {
    const { verdict } = await story([wrapped('false-token', 3), 'inference.verifyEvery=off']);
    expect(verdict.findings).toMatchObject([
      { class: 'fail', property: 'every released token is what one machine computes' },
    ]);
  });

  it('refuses a request that is too long', async () => {
    await expect(story([asking(126)])).rejects.toThrow(
      'its prompt of 3 tokens and 126 new ones exceed inference.cacheTokens, 128',
    );
    await expect(story([asking(510), 'inference.cacheTokens=600'])).rejects.toThrow(
      "exceed the model's context of 512: shorten either",
    );
  });
});
