/**
 * The failures that nearly every app has from Flower's defaults. A hunt accepts them with `flower.knownFailures`.
 */
import type { KnownFailure } from '../../authoring/protocols/sections/hunt-keys.ts';

/** How the finding of a stalled run names the race in the sampling of `flwr.serverapp`. */
export const countedTwiceWords = "a known, rare race in Flower's own sampling has counted a restarted node twice";

/** How it names the endless wait of `flwr.server` in Flower 1.47. */
export const lostReplyWords =
  "Flower's own server waits for a lost reply, which this release of Flower does not report";

const howToFail = '--set flower.knownFailures=false makes it a find.';

/** See `SectionDefinition.knownFailures`. docs/guides/package-bugs.md describes them. */
export const failuresOfDefaults: readonly KnownFailure[] = [
  {
    message: countedTwiceWords,
    because:
      "Flower's sampling counts a restarted node twice, and then waits for good. " +
      `Let SuperNodes authenticate, so that they keep their ids (flower.ids: kept). ${howToFail}`,
  },
  {
    expectation: 'the ServerApp raises no exception',
    // The line of Flower's `Server` in the traceback. An exception in the strategy's own code does not pass through it.
    message: ['in _get_initial_parameters', 'random_client.get_parameters('],
    endsRun: true,
    because:
      "Flower's server ends if the one client fails that it asks for the first model. " +
      `Give the strategy initial_parameters. ${howToFail}`,
  },
  {
    message: lostReplyWords,
    because:
      'In Flower 1.47, flwr.server waits for good if a node dies or its ClientApp crashes before it replies. ' +
      `Use a strategy of flwr.serverapp, or Flower 1.42. ${howToFail}`,
  },
];
