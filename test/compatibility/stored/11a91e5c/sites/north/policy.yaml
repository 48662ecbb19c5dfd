epsilonMax: 2.1
