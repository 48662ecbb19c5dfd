/** The bounds of the machine, and the traps that end a run. Both belong to the version of the bytecode. */

export const codeBytesMax = 32_768;
export const stackMax = 256;
export const localsMax = 256;
export const rankMax = 2;
export const dimensionMax = 65_536;
/** The most elements of one tensor. */
export const elementsMax = 1 << 20;
/** The most elements of all tensors on the stack and in locals. Each copy counts. */
export const heldMax = 1 << 22;
/** Instructions in one run. */
export const stepsMax = 1 << 20;

export const integerMin = -2_147_483_648;
export const integerMax = 2_147_483_647;
/** The largest magnitude in an operand of a matrix product. */
export const factorMax = 32_767;

/** Each trap with what it tells a person. */
export const trapMeanings = {
  codeTooLarge: `the code has more than ${codeBytesMax} bytes`,
  unknownVersion: 'the bytecode has a version that this machine does not know',
  malformedCode: 'the bytes are not a program',
  emptyProgram: 'the program has no instruction',
  badInput: 'an input is not a tensor within the limits',
  outOfGas: 'the gas does not pay for the next effect',
  tooManySteps: `the run needs more than ${stepsMax} instructions`,
  stackUnderflow: 'the stack has fewer values than the instruction takes',
  stackOverflow: `the stack would have more than ${stackMax} values`,
  unsetLocal: 'the local was never stored',
  badRank: 'an operand has a rank that the instruction does not take',
  badDimension: `a dimension is not from 1 to ${dimensionMax}`,
  shapeMismatch: 'the shapes of the operands do not fit together',
  tensorTooLarge: `a tensor would have more than ${elementsMax} elements`,
  outOfMemory: `the stack and the locals would hold more than ${heldMax} elements`,
  overflow: 'a result does not fit its type, or the operands of a product are too large',
  divisionByZero: 'a divisor is zero',
  badShift: 'a shift is not from 0 to 31',
  badIndex: 'an index lies outside the tensor',
  failed: 'the program ran the instruction fail',
} as const;

export type Trap = keyof typeof trapMeanings;
