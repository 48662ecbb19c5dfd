approval: required
