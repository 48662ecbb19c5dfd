/** The sentences that commands print about a chain that its council has paused, now or in the past. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { clockOf, type Pauses } from '../../../protocols/chain/ledger/clock.ts';

/** No line for a chain that was never paused. */
export function describePauses(block: Pauses & { readonly height: number }): string[] {
  if (block.isPaused === true) {
    return [
      `The council has paused the chain. Blocks carry only its orders, and the clock of all deadlines stands at block ${clockOf(block)}.`,
    ];
  }
  if (block.pausedBlocks === undefined) return [];
  return [
    `The chain was paused for ${counted(block.pausedBlocks, 'block')}, which deadlines do not count: their clock is at block ${clockOf(block)}.`,
  ];
}

/** What a command that is waiting says when a pause begins or ends. */
export function describePauseChange(isPaused: boolean): string {
  return isPaused
    ? 'The council has paused the chain. Transactions wait, and no deadline runs.'
    : 'The council has resumed the chain.';
}
