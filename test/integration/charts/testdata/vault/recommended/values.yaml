recommended: true
