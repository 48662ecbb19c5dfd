/** The key `person` of a policy or a data set. Every command loads the policy's module, so this one imports nothing. */

/** The value of the key which says that no column identifies persons. */
export const noPersonColumn = 'off';
