/** The version of Orrery that made a verdict or a status which names none. */
export const unnamedVersion = '0.1.0';
