"""Server-side printing: the Table responses that kubectl displays."""
