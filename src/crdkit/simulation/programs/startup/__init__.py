"""Decides when programs are ready for a command or a test, and explains why they are not."""
